/* Builds a failure, and converts it to a message. */
#include "launcher/terminal/failure.h"

#include <assert.h>
#include <stdlib.h>

#include "base/xalloc.h"

struct failure failure_new(void)
{
    return (struct failure){.exit = EXIT_FAILED};
}

void failure_clear(struct failure *f)
{
    free(f->text);
    advice_free(&f->advice);
    *f = failure_new();
}

bool failure_set(struct failure *f, enum exit_code exit, const char *format, ...)
{
    va_list ap;
    va_start(ap, format);
    char *text = xvasprintf(format, ap);
    va_end(ap);

    failure_clear(f);
    *f = (struct failure){.exit = exit, .text = text};
    return false;
}

bool failure_set_exit(struct failure *f, enum exit_code exit)
{
    assert(f->text);
    f->exit = exit;
    return false;
}

bool failure_advise(struct failure *f, struct advice advice)
{
    assert(f->text && !f->advice.commands);
    f->advice = advice;
    return false;
}

char *failure_take_message(struct failure *f)
{
    char *message = f->advice.commands ? advice_after(f->text, f->advice) : f->text;
    *f = (struct failure){.exit = f->exit};
    return message;
}
