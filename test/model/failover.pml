/*
 * The protocol of lease, in-sync set and takeover, as lib/data/replication/core and lib/fleet/exactly_one implement it.
 * failover.story.ts checks it with spin.
 *
 * Three nodes each have a copy of the data and a member of the store. Each direction of a link can fail by itself.
 * - The store is linearizable. A request reaches it if the node can send to one other member, also if the node leads the
 *   store and hears nothing: the next leader then commits its entry. An answer needs the other direction.
 * - Time is left out. The model keeps only what the clocks guarantee: a permit ends before its lease.
 * - The data is one bit for each copy: whether it has all answered writes.
 * Reserved data, manual takeovers, disk images, a worker that survives its agent and a lease that changes its length are
 * left to the simulations. So is the use of a withdrawal: it takes two faults, so the model shows only that it is safe.
 *
 * MIN_COPIES is the policy's. A run has at most FAULTS faults, CLAIMS takeovers and ATTEMPTS changes of the set. With
 * ONE_FAULT, only that fault causes timeouts, and it lasts. Otherwise links and nodes come back, and every timeout may
 * come at any moment.
 * Each MISTAKE_ flag builds a fault in, which the checker has to find.
 */
#ifdef ONE_FAULT
#define MAY_SEEM_LOST false
#else
#define MAY_SEEM_LOST true
#endif

/* A set of nodes is a mask. */
#define ALL 7
#define NOBODY 3
#define only(n) (1 << (n))
#define contains(set, n) (((set) & only(n)) != 0)
#define size(set) (((set) & 1) + (((set) >> 1) & 1) + (((set) >> 2) & 1))
#define left(n) (((n) + 1) % 3)
#define right(n) (((n) + 2) % 3)

mtype = { following, paused, claiming, owning };

/* The world. */
byte alive = ALL;
byte reaches[3] = ALL;
byte complete = ALL; /* the copies that have all answered writes */

#define passes(from, to) (contains(alive, from) && contains(alive, to) && contains(reaches[from], to))
#define linked(one, other) (passes(one, other) && passes(other, one))
#define sends(n) (passes(n, left(n)) || passes(n, right(n)))
#define hears(n) (passes(left(n), n) || passes(right(n), n))
#define hasRoundTrip(n) (sends(n) && hears(n))

/* The store. Node 0 begins as the owner. */
byte leaseHolder = 0;
byte recordOwner = 0;
byte recordEpoch = 1;
byte recordSet = ALL;
byte recordAttempt;
byte knowsRevision = 1; /* the nodes whose next compare-and-swap would succeed */
byte attempts;

/* The nodes. */
mtype role[3] = following;
byte epoch[3] = 1;
byte permits = 1;
byte crashed; /* former owners that may have lost writes which they had not synced */
byte knownSet[3]; /* an owner's last confirmed record */
byte doubtedSet[3]; /* the copies of the records that it has proposed since */
byte proposal[3]; /* the attempt whose answer it waits for */
bool dropsLast[3];
bool mustRead[3];

/* The requests on their way to the store, by sender. They may arrive after their sender has given up, or has died.
   A swap with an outdated revision has no effect, so it is left out. */
byte swapSet[3];
byte swapAttempt[3];
byte withdrawalSet[3];
byte withdrawalAttempt[3];

#ifdef MISTAKE_IGNORES_DOUBT
#define needed(n) (doubtedSet[n] != 0 -> doubtedSet[n] : knownSet[n])
#else
#define needed(n) (knownSet[n] | doubtedSet[n])
#endif

#define mayOwn(n) (contains(recordSet, n) && !(contains(crashed, n) && size(recordSet) > 1))
#define accepts(f, n) (linked(n, f) && role[f] == following && epoch[f] <= epoch[n])
#define isCurrent(f, n) (accepts(f, n) && epoch[f] == epoch[n] && contains(complete, f) == contains(complete, n))
#define hasWrite(f, n) (!contains(needed(n), f) || isCurrent(f, n))
#define mayAnswer(n) (role[n] == owning && size(knownSet[n]) >= MIN_COPIES && hasWrite(left(n), n) && hasWrite(right(n), n))
#define runs(n) (role[n] == owning && contains(permits, n))
#define serves(n) (runs(n) && mayAnswer(n))
#define mayPropose(n) (role[n] == owning && proposal[n] == 0 && !mustRead[n] && attempts < ATTEMPTS)
#define seemsSilent(f, n) (contains(knownSet[n], f) && (!accepts(f, n) || MAY_SEEM_LOST))
#define mayJoin(f, n) (!contains(knownSet[n], f) && isCurrent(f, n))

#ifdef MISTAKE_DROPS_UNHEARD
#define mayDropTo(set, n) (size(set) >= MIN_COPIES)
#else
#define mayDropTo(set, n) (size(set) >= MIN_COPIES && (size(set) > 1 || hasRoundTrip(n)))
#endif

#ifdef MISTAKE_WITHDRAWAL_WITHOUT_ID
#define isWithdrawn(n) (recordOwner == n && recordEpoch == epoch[n] && recordSet == only(n))
#else
#define isWithdrawn(n) (recordAttempt == withdrawalAttempt[n])
#endif

#ifdef MISTAKE_PERMIT_OUTLASTS_LEASE
#define mayExpire(n) (!contains(permits, n) || !hasRoundTrip(n))
#else
#define mayExpire(n) (!contains(permits, n))
#endif

inline writeRecord(set, attempt) {
  recordSet = set;
  recordAttempt = attempt;
  knowsRevision = 0;
  swapSet[0] = 0; swapSet[1] = 0; swapSet[2] = 0;
  swapAttempt[0] = 0; swapAttempt[1] = 0; swapAttempt[2] = 0
}

inline standDown(n) {
  role[n] = following;
  permits = permits & ~only(n);
  knowsRevision = knowsRevision & ~only(n);
  knownSet[n] = 0;
  doubtedSet[n] = 0;
  proposal[n] = 0;
  dropsLast[n] = false;
  mustRead[n] = false
}

inline copyTo(f, n) {
  epoch[f] = epoch[n];
  crashed = crashed & ~only(f);
  complete = (contains(complete, n) -> complete | only(f) : complete & ~only(f))
}

inline propose(set, n) {
  attempts++;
  proposal[n] = attempts;
  dropsLast[n] = size(set) == 1 && size(knownSet[n]) > 1;
  doubtedSet[n] = doubtedSet[n] | (set);
  if
  :: sends(n) && contains(knowsRevision, n) -> swapSet[n] = set; swapAttempt[n] = attempts
  :: else
  fi
}

inline cutPower(n) {
  if
  :: role[n] == owning ->
    crashed = crashed | only(n);
    /* An owner with two followers skips its own sync. */
    complete = (knownSet[n] == ALL && doubtedSet[n] == 0 -> complete & ~only(n) : complete)
  :: else
  fi;
  standDown(n);
  alive = alive & ~only(n)
}

proctype Node(byte n) {
  end: do
  /* A candidate: Asking, Pausing, AskingAgain, Claiming. */
  :: d_step {
    role[n] == following && hasRoundTrip(n) && mayOwn(n) && (leaseHolder == NOBODY || leaseHolder == n) &&
    recordEpoch <= CLAIMS ->
    leaseHolder = n;
    permits = permits | only(n);
    role[n] = paused
  }
  :: d_step {
    role[n] == paused && hasRoundTrip(n) ->
    knowsRevision = knowsRevision | only(n);
    if
#ifndef MISTAKE_NO_SECOND_READ
    :: !mayOwn(n) -> standDown(n)
#endif
    :: else -> role[n] = claiming
    fi
  }
  :: d_step {
    role[n] == claiming && sends(n) && recordEpoch <= CLAIMS ->
    if
    :: contains(knowsRevision, n) ->
      assert(contains(complete, n)); /* No automatic takeover loses an answered write. */
      /* The former owner leaves the set. */
      writeRecord(recordSet & ~only(recordOwner) | only(n), 0);
      recordOwner = n;
      recordEpoch++;
      if
      :: hears(n) ->
        role[n] = owning;
        epoch[n] = recordEpoch;
        crashed = crashed & ~only(n);
        knownSet[n] = recordSet;
        knowsRevision = only(n)
      :: else -> standDown(n)
      fi
    :: else -> standDown(n)
    fi;
    assert(runs(0) + runs(1) + runs(2) <= 1) /* There are never two owners. */
  }

  /* The lease. A node whose permit has ended renews no more, although its requests might arrive. */
  :: d_step { contains(permits, n) && (!hasRoundTrip(n) || MAY_SEEM_LOST) -> permits = permits & ~only(n) }
  :: d_step { role[n] != following && !contains(permits, n) -> standDown(n) }
  :: d_step { leaseHolder == n && mayExpire(n) -> leaseHolder = NOBODY }

  /* An owner copies and answers writes. It may answer a last one after its permit has ended. */
  :: d_step { role[n] == owning && accepts(left(n), n) && !isCurrent(left(n), n) -> copyTo(left(n), n) }
  :: d_step { role[n] == owning && accepts(right(n), n) && !isCurrent(right(n), n) -> copyTo(right(n), n) }
  :: d_step {
    mayAnswer(n) && complete != needed(n) ->
    assert(contains(complete, n)); /* No answer lacks an earlier one's write. */
    complete = needed(n)
  }

  /* It changes the in-sync set. */
  :: d_step {
    mayPropose(n) && seemsSilent(left(n), n) && mayDropTo(knownSet[n] & ~only(left(n)), n) ->
    propose(knownSet[n] & ~only(left(n)), n)
  }
  :: d_step {
    mayPropose(n) && seemsSilent(right(n), n) && mayDropTo(knownSet[n] & ~only(right(n)), n) ->
    propose(knownSet[n] & ~only(right(n)), n)
  }
  :: d_step {
    mayPropose(n) && seemsSilent(left(n), n) && seemsSilent(right(n), n) && mayDropTo(only(n), n) ->
    propose(only(n), n)
  }
  :: d_step { mayPropose(n) && mayJoin(left(n), n) -> propose(knownSet[n] | only(left(n)), n) }
  :: d_step { mayPropose(n) && mayJoin(right(n), n) -> propose(knownSet[n] | only(right(n)), n) }
  :: d_step { mayPropose(n) && doubtedSet[n] != 0 -> propose(knownSet[n], n) }

  /* Its swap arrives. */
  :: d_step {
    swapSet[n] != 0 ->
    writeRecord(swapSet[n], swapAttempt[n]);
    if
    :: proposal[n] == recordAttempt && hears(n) ->
      knownSet[n] = recordSet;
      knowsRevision = only(n);
      doubtedSet[n] = 0;
      proposal[n] = 0;
      dropsLast[n] = false
    :: else
    fi
  }

  /* It hears no answer, withdraws a record without followers, and has to learn the revision. */
  :: d_step {
    proposal[n] != 0 && (swapSet[n] == 0 || MAY_SEEM_LOST) ->
#ifndef MISTAKE_DROPS_UNHEARD
    if
    :: dropsLast[n] && sends(n) -> withdrawalSet[n] = knownSet[n]; withdrawalAttempt[n] = proposal[n]
    :: else
    fi;
#endif
    proposal[n] = 0;
    dropsLast[n] = false;
    mustRead[n] = true
  }
  :: d_step {
    withdrawalSet[n] != 0 ->
    if
    :: isWithdrawn(n) -> writeRecord(withdrawalSet[n], 0)
    :: else
    fi;
    withdrawalSet[n] = 0;
    withdrawalAttempt[n] = 0
  }
  :: d_step {
    mustRead[n] && hasRoundTrip(n) ->
    mustRead[n] = false;
    if
    :: recordEpoch == epoch[n] -> knowsRevision = knowsRevision | only(n)
    :: else -> standDown(n)
    fi
  }
  od
}

init {
  byte struck, n;
  atomic { role[0] = owning; knownSet[0] = ALL; run Node(0); run Node(1); run Node(2) }
  end: do
  :: atomic {
    struck < FAULTS ->
    struck++;
    select (n : 0 .. 2);
    if
    :: true -> cutPower(n)
    :: true -> cutPower(n); alive = alive | only(n) /* a reboot */
    :: reaches[n] = reaches[n] & ~only(left(n))
    :: reaches[n] = reaches[n] & ~only(right(n))
    :: reaches[n] = 0 /* mute */
    :: reaches[left(n)] = reaches[left(n)] & ~only(n); reaches[right(n)] = reaches[right(n)] & ~only(n) /* deaf */
    :: reaches[n] = 0; reaches[left(n)] = reaches[left(n)] & ~only(n); reaches[right(n)] = reaches[right(n)] & ~only(n)
    fi;
    n = 0
  }
#ifndef ONE_FAULT
  :: d_step { alive = ALL; reaches[0] = ALL; reaches[1] = ALL; reaches[2] = ALL }
#endif
  od
}

#ifdef ONE_FAULT
/* After one fault, somebody takes over, or the owner goes on. This claim accepts the runs in which that never lasts. */
#define isServed (serves(0) || serves(1) || serves(2))
never {
  do
  :: !isServed -> accept: true
  :: else
  od
}
#endif
