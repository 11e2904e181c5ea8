/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A Spin model of the lease protocol in muster-protocol(7), LEASES; test_model.py runs it.
 *
 * Property: once the fence gate is open, the target runs no work that was decided before the
 * request to fence it.
 *
 * Time is discrete, and every timer counts down to 0. No step is ever forced, so any process
 * can stall and any datagram can be lost. A reset of the target ends a run.
 *
 * The cluster is three nodes, or with -DWITNESS or -DDISK two nodes and a third voter.
 * -DNO_<RULE> removes one safety rule. These switches add faults and operations:
 *
 *   DELAY    a renewal, or its answer, is delayed and can be overtaken
 *   RESTART  voter 0 stores its record late, and restarts
 *   LATE     the guard stalls between its decision to feed and the keepalive
 *   DRIFT    the target's clock and watchdog lose a tick
 *   CRASH    the guard crashes, and closing the watchdog feeds it
 *   EMPTY    the target stops and starts its work
 *   RELEASE  the target is disarmed and armed again
 *   TERMS    it can be armed with a longer timeout
 *
 * Assumed: the watchdog works, and the guard runs for a moment after a late keepalive. */

#if defined(DISK)
#define VOTERS 1 /* Besides the target. */
#define OWN_WEIGHT 2
#define weight(v) 2
#define TOTAL 4
#elif defined(WITNESS)
#define VOTERS 2
#define OWN_WEIGHT 2
#define weight(v) (v + 1)
#define TOTAL 5
#else
#define VOTERS 2
#define OWN_WEIGHT 2
#define weight(v) (v + 2) /* Voter 1 breaks ties. */
#define TOTAL 7
#endif

#if defined(DRIFT) && !defined(NO_MARGIN)
#define MARGIN 1
#else
#define MARGIN 0
#endif

/* A binding is 0 (none), 1 or 2. */
#define timeout_of(b) (b + 1)
#define lease_of(b) (b + 2)
#if defined(CRASH) && !defined(NO_CRASH_WAIT)
#define wait_of(b) ((b > 0) * (lease_of(b) + MARGIN + timeout_of(b)))
#else
#define wait_of(b) ((b > 0) * (lease_of(b) + MARGIN))
#endif
#define BLOCK 2
#ifdef TERMS
#define AGE_MAX lease_of(2)
#else
#define AGE_MAX lease_of(1)
#endif

#define FREE 0
#define BOUND 1
#define RELEASING 2

/* The target's guard. */
byte phase = BOUND;
byte binding = 1;
byte deadline = lease_of(1);
bool has_lease = true; /* Until the guard has acted on a deadline that has passed. */
bool is_holding = true;
bool is_feeding;
bool is_released; /* A majority, or the disk, has recorded the release. */
bool has_crashed;
byte watchdog = timeout_of(1); /* 0: stopped. */
bool has_drifted;
bool is_reset;

/* Its musterd. */
bool is_running = true;
bool is_confirmed = true; /* Under the present lease id. */
bool has_launch = true;   /* That was decided before the request. */

/* What each voter knows of the target. */
byte known[VOTERS] = 1;
byte stored = 1; /* By voter 0. */
byte expiry[VOTERS] = wait_of(1);
byte blocked[VOTERS];

/* One renewal or heartbeat that takes time. The others are answered at once or lost. */
#define NONE 0
#define SENT 1
#define ANSWERED 2
#define THE_DISK VOTERS
byte stage;
byte peer;
byte age;
byte carried;    /* The announcement. */
bool is_current; /* It was sent in the present phase. */

/* The revoker. A late request gets what a prompt one gets, and its answer is valid for less
 * time, so only the answers are delayed. */
bool is_requested;
bool is_open; /* The fence gate. */
byte vote[VOTERS]; /* The binding for which the voter has answered EXPIRED. */
byte valid[VOTERS];

/* The target's heartbeat, and the revoker's view of it. */
byte beat = 1;
bool has_changed;
byte seen = 1;
byte still = wait_of(1);
bool has_instant; /* The voters have proven their part; a later read must confirm it. */

hidden byte sum;
hidden byte is_granted;
hidden byte is_recorded;

#define announcement ((phase == BOUND) * binding)
#define must_watch (phase != FREE && is_holding)
#define is_overdue (phase != FREE && has_lease && deadline == 0)
#define is_awake (!has_crashed && !is_feeding)
#ifdef NO_CHECK_FIRST
#define may_step is_awake
#else
#define may_step (is_awake && !is_overdue)
#endif
#ifdef NO_WATCH_FIRST
#define is_watched true
#else
#define is_watched (!must_watch || watchdog > 0)
#endif
#define may_send (may_step && is_watched)
#define count_down(timer) timer = timer - (timer > 0)
#define fits (deadline >= timeout_of(binding))

inline forget_datagram() {
    stage = NONE; peer = 0; age = 0; carried = 0; is_current = false
}

inline tick_voter(v) {
    count_down(expiry[v]);
    count_down(blocked[v]);
#ifndef NO_ANSWER_AGE
    count_down(valid[v]);
    vote[v] = (valid[v] > 0 -> vote[v] : 0)
#endif
}

inline tick_others() {
    tick_voter(0);
#ifdef DISK
    count_down(still)
#else
    tick_voter(1)
#endif
}

inline tick_target() {
    count_down(deadline);
    is_reset = (watchdog == 1);
    count_down(watchdog);
    age = (stage != NONE && age < AGE_MAX -> age + 1 : age)
}

inline enter(next) {
    phase = next; is_released = false; is_current = false
}

inline voter_receive(v, announced) {
    is_granted = (blocked[v] == 0);
#ifdef NO_BLOCK
    is_granted = true;
#endif
    is_recorded = is_granted;
#ifdef NO_BLOCKED_RELEASE
    is_recorded = true;
#endif
    known[v] = (is_recorded -> (announced) : known[v]);
    expiry[v] = (is_granted && wait_of(announced) > expiry[v] -> wait_of(announced) : expiry[v]);
#if defined(RESTART) && !defined(NO_DURABLE_RELEASE)
    is_recorded = is_recorded && (v != 0 || stored == known[0]);
#endif
#ifndef NO_STAMP_ORDER
    if
    :: stage == SENT && peer == v -> forget_datagram()
    :: else
    fi
#endif
}

inline extend(elapsed) {
    if
    :: lease_of(binding) > deadline + elapsed ->
        deadline = lease_of(binding) - elapsed;
        has_lease = true
    :: else
    fi
}

/* In each of these clusters, the target and any other voter are a majority. */
inline renew(v) {
    assert(2 * (OWN_WEIGHT + weight(v)) > TOTAL);
    voter_receive(v, announcement);
    if
    :: is_granted -> extend(0)
    :: else
    fi;
    is_released = is_released || (phase == RELEASING && is_recorded)
}

inline send(v) {
    stage = SENT; peer = v; age = 0; carried = announcement; is_current = true
}

/* A request that a voter does not block for changes nothing, like one that is lost. */
inline ask(v) {
    blocked[v] = BLOCK;
    if
    :: expiry[v] == 0 && known[v] != 0 -> vote[v] = known[v]; valid[v] = BLOCK
    :: else
    fi
}

#ifdef NO_SAME_BINDING
#define counts(v, b) (vote[v] != 0)
#else
#define counts(v, b) (vote[v] == b)
#endif

inline prove(b) {
    sum = counts(0, b) * weight(0);
#if VOTERS > 1
    sum = sum + counts(1, b) * weight(1);
#endif
#ifdef NO_BLOCKING_SET
    sum = sum + OWN_WEIGHT;
#endif
    if
    :: 2 * sum >= TOTAL ->
#ifdef DISK
#ifndef NO_DISK_BINDING
        sum = (seen == b -> sum : 0);
#endif
#ifndef NO_DISK_STILL
        sum = (still == 0 -> sum : 0);
#endif
        has_instant = has_instant || sum > 0;
#ifdef NO_DISK_REREAD
        is_open = has_instant
#endif
#else
        is_open = true
#endif
    :: else
    fi
}

active proctype cluster() provided (!is_reset) {
    do
    :: d_step { is_open && is_running -> assert(false) }

    /* Time. */
    :: d_step { tick_others(); tick_target() }
#ifdef DRIFT
    :: d_step { !has_drifted -> has_drifted = true; tick_others() }
#endif

    /* The holder. */
    :: d_step { is_awake && is_overdue ->
        is_reset = is_holding;
        has_lease = false;
#ifndef NO_NEW_LEASE_ID
        is_confirmed = false
#endif
    }
    :: d_step { may_send -> renew(0) }
#if VOTERS > 1
    :: d_step { may_send -> renew(1) }
#endif
#ifdef DELAY
    :: d_step { may_send && stage == NONE -> send(0) }
    :: d_step { may_send && stage == NONE -> send(1) } /* The second voter, or the disk. */
    :: d_step { stage != NONE -> forget_datagram() }
    :: d_step { stage == SENT && peer != THE_DISK ->
        stage = ANSWERED;
        voter_receive(peer, carried);
        carried = 0;
        is_current = is_current && is_recorded;
        if
        :: !is_granted -> forget_datagram()
        :: else
        fi
    }
    :: d_step { may_step && stage == ANSWERED ->
#ifdef NO_SEND_TIME
        age = 0;
#endif
        extend(age);
        is_released = is_released || (phase == RELEASING && is_current);
        forget_datagram()
    }
#endif

    /* The watchdog. */
#ifdef NO_FEED_LIMIT
    :: d_step { may_step && must_watch -> watchdog = timeout_of(binding) }
#else
    :: d_step { may_step && must_watch && fits -> watchdog = timeout_of(binding) }
#endif
    :: d_step { may_step && !must_watch -> watchdog = 0 }
#ifdef LATE
    :: d_step { may_step && must_watch && fits -> is_feeding = true }
    /* After a late keepalive the guard asks for a lease, and waits for less than a tick. */
    :: d_step { is_feeding && deadline > 0 ->
        is_feeding = false;
        watchdog = timeout_of(binding);
        renew(0);
        is_reset = !fits
    }
    :: d_step { is_feeding ->
        is_feeding = false;
        watchdog = timeout_of(binding);
#ifndef NO_LATE_CHECK
        is_reset = !fits
#endif
    }
#endif
#ifdef CRASH
    :: d_step { !has_crashed ->
        has_crashed = true;
        is_feeding = false;
        watchdog = (watchdog > 0 -> timeout_of(binding) : 0)
    }
#endif

    /* musterd. Between the request and the rejoining, its message does not go round the ring. */
#ifdef EMPTY
    :: d_step { is_running = false }
    :: d_step { may_step && !is_running -> is_holding = false }
    :: d_step { !is_confirmed && (has_lease || phase == FREE) && (!is_requested || is_open) ->
        is_confirmed = true;
#ifndef NO_GIVE_BACK
        has_launch = !is_open
#endif
    }
    :: d_step { may_step && is_confirmed && (phase == FREE || fits) -> is_holding = true }
    :: d_step { may_send && is_holding && has_launch -> is_running = true }
#endif

    /* Arming. */
#ifdef RELEASE
    :: d_step { may_step && phase == BOUND -> enter(RELEASING) }
#ifdef NO_RELEASE_WAIT
    :: d_step { may_step && phase == RELEASING -> enter(FREE) }
#else
    :: d_step { may_step && is_released -> enter(FREE) }
#endif
    :: d_step { may_step && phase == FREE && fits -> enter(BOUND) }
#ifdef TERMS
    :: d_step { may_step && phase == FREE && watchdog == 0 ->
        binding = 3 - binding;
        deadline = 0
    }
#endif
#endif

    /* The voters. */
#ifdef RESTART
    :: d_step { stored = known[0] }
    :: d_step {
        known[0] = stored;
#ifdef NO_START_EXPIRY
        expiry[0] = 0;
#else
        expiry[0] = wait_of(stored);
#endif
#ifdef NO_START_PAUSE
        blocked[0] = 0
#else
        blocked[0] = BLOCK
#endif
    }
#endif

    /* The revoker. */
    :: d_step { !is_open -> is_requested = true; ask(0) }
#if VOTERS > 1
    :: d_step { !is_open -> is_requested = true; ask(1) }
#endif
    :: d_step { !is_open -> prove(1) }
#ifdef TERMS
    :: d_step { !is_open -> prove(2) }
#endif

    /* The disk; needs DELAY. No proof relies on the poison pill, so it is left out. */
#ifdef DISK
    :: d_step { stage == SENT && peer == THE_DISK ->
        stage = ANSWERED; beat = carried; carried = 0; has_changed = true
    }
    :: d_step { has_changed ->
        has_changed = false; seen = beat; still = wait_of(beat); has_instant = false
    }
    :: d_step { !has_changed && has_instant -> is_open = true }
#endif
    od
}
