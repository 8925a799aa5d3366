/* Parses a point in time. */
#include "launcher/terminal/typed_time.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "base/text/typed.h"

/* --- the parts; each function advances *at past what it has read --- */

static bool take_one_of(const char **at, const char *characters)
{
    if (!**at || !strchr(characters, **at)) return false;
    ++*at;
    return true;
}

static bool take_number(const char **at, int digits, int most, int *n)
{
    const char *begin = *at;
    for (*n = 0; *at - begin < digits && isdigit((unsigned char)**at); ++*at) *n = *n * 10 + (**at - '0');
    return *at > begin && *n <= most;
}

static bool take_date(const char **at, struct tm *tm)
{
    int year, month, day;
    if (!take_number(at, 4, 9999, &year) || !take_one_of(at, "-")) return false;
    if (!take_number(at, 2, 12, &month) || !take_one_of(at, "-")) return false;
    if (!take_number(at, 2, 31, &day)) return false;

    /* timegm() moves a day that does not exist into another month. */
    *tm = (struct tm){.tm_year = year - 1900, .tm_mon = month - 1, .tm_mday = day};
    timegm(tm);
    return tm->tm_mon == month - 1 && tm->tm_mday == day;
}

static bool take_time_of_day(const char **at, struct tm *tm, int64_t *fraction_us)
{
    tm->tm_sec = 0;
    if (!take_number(at, 2, 23, &tm->tm_hour) || !take_one_of(at, ":")) return false;
    if (!take_number(at, 2, 59, &tm->tm_min)) return false;
    if (take_one_of(at, ":") && !take_number(at, 2, 60, &tm->tm_sec)) return false;

    if (!take_one_of(at, ".,")) return true;
    for (int64_t unit = US_PER_S / 10; isdigit((unsigned char)**at); ++*at, unit /= 10)
        *fraction_us += unit * (**at - '0');
    return true;
}

/* Converts *tm from that zone to UTC. */
static bool take_zone(const char **at, struct tm *tm)
{
    if (take_one_of(at, "Z")) return true;

    const int sign = **at == '-' ? -1 : 1;
    int hours, minutes;
    if (!take_one_of(at, "+-") || !take_number(at, 2, 23, &hours)) return false;
    take_one_of(at, ":");
    if (!take_number(at, 2, 59, &minutes)) return false;

    tm->tm_min -= sign * (hours * 60 + minutes);
    return true;
}

/* --- the forms --- */

/* The calendar adds the days, because the day on which summer time begins or ends does not have 24 hours. */
static int64_t local_us(struct tm tm, int days_later)
{
    tm.tm_mday += days_later;
    tm.tm_isdst = -1;
    return (int64_t)mktime(&tm) * US_PER_S;
}

static bool parse_unix_time(const char *text, int64_t *at_us)
{
    char *end;
    const double seconds = strtod(text, &end);
    bool is_valid = !*end && seconds > 0 && seconds <= UINT32_MAX;
    if (is_valid) *at_us = (int64_t)(seconds * (double)US_PER_S);
    return is_valid;
}

static bool parse_dated(const char *text, int64_t *at_us)
{
    struct tm tm;
    int64_t fraction_us = 0;
    if (!take_date(&text, &tm)) return false;
    if (*text && !take_one_of(&text, " T")) return false;
    text += strspn(text, " ");
    if (*text && !take_time_of_day(&text, &tm, &fraction_us)) return false;

    bool has_zone = *text != '\0';
    if (has_zone && !take_zone(&text, &tm)) return false;
    *at_us = (has_zone ? (int64_t)timegm(&tm) * US_PER_S : local_us(tm, 0)) + fraction_us;
    return !*text;
}

bool typed_time_parse(const char *text, int64_t day_us, struct typed_time *t)
{
    int64_t at_us;
    text += strspn(text, " ");
    if (*text == '@' ? parse_unix_time(text + 1, &at_us) : parse_dated(text, &at_us)) {
        *t = (struct typed_time){at_us, at_us, at_us};
        return true;
    }

    struct tm tm = {0};
    int64_t fraction_us = 0;
    localtime_r(&(time_t){(time_t)(day_us / US_PER_S)}, &tm);
    if (!take_time_of_day(&text, &tm, &fraction_us) || *text) return false;

    t->at_us = local_us(tm, 0) + fraction_us;
    t->day_before_us = local_us(tm, -1) + fraction_us;
    t->day_after_us = local_us(tm, 1) + fraction_us;
    return true;
}
