/* An extension of the protocol, with which a create in a multi sets its parent's counter of created children. That
 * counter is the next sequence number. The transaction of each create contains it, so all members apply the result,
 * including those of Apache ZooKeeper.
 *
 * The marks are in the field err of the multi's headers, which is otherwise -1. The last header has
 * COUNTER_MARKS_PRESENT, and the header of a create has its mark:
 *
 *   N above 0      The counter grows by 1 as usual, and then to at least N.
 *   COUNTER_KEEP   The counter stays. If the child stays, the parent's pzxid does not record its creation.
 *
 * A marked child is passing if the next operation deletes it. A passing child uses up no number, so the counter only
 * grows to N. It is exempt from quotas. It never changes the counter of an empty container, because the servers would
 * then delete the container.
 *
 * ACLs apply as usual, and no mark lowers a counter. A sequential create ignores its mark. A leader ignores all marks,
 * without an error, unless it is a zkserver that a supervisor has started. Learners forward them unchanged. */
#ifndef WIRE_COUNTER_MARK_H
#define WIRE_COUNTER_MARK_H

enum {
    COUNTER_UNMARKED = 0,
    COUNTER_KEEP = -2,
    COUNTER_MARKS_PRESENT = 0x70636e74, /* "pcnt" */
};

#endif
