/* The state of three peers and of their network, and the expressions that read it. */

#define NO_PEER 3

/* A set of peers or of entries has one bit for each. */
#define only(n) (1 << (n))
#define has(set, n) (((set) >> (n)) & 1)
#define sizeOf(peers) (has(peers, 0) + has(peers, 1) + has(peers, 2))
#define larger(a, b) ((a) > (b) -> (a) : (b))

/*
 * All entries that were ever made form a tree, and are numbered in the order of their making. A log is the path from
 * entry 0 to its last entry, so one number stands for it. Each entry names the voters that are in force with it.
 */
typedef Entry {
  unsigned path : 8;
  unsigned term : 3;
  unsigned index : 3;
  unsigned voters : 3;
  unsigned outgoing : 3  /* The old voters during a joint change, or else empty. */
}
Entry entry[ENTRIES + 1];
byte newest;
#define contains(log, e) has(entry[log].path, e)

/* What a peer stores. A crash replaces `memory` by `disk`. */
typedef Stored {
  unsigned term : 3;
  unsigned votedFor : 2;
  unsigned promisedTo : 2;
  unsigned log : 3
}
Stored memory[3];
Stored disk[3];
byte unsaved;  /* The peers that have begun a write that a crash will lose. */
#define canStore(p) (!has(unsaved, p))
#define isSaved(p) (memory[p].term == disk[p].term && memory[p].votedFor == disk[p].votedFor && \
  memory[p].promisedTo == disk[p].promisedTo && memory[p].log == disk[p].log)

#define FOLLOWER 0
#define CANDIDATE 1
#define LEADER 2

/* What a peer forgets when it becomes a follower, with the replies that were sent to it in its role. */
typedef Peer {
  unsigned role : 2;
  unsigned votes : 3;
  unsigned commit : 3;          /* An entry. It is 0 until the leader has committed in its term. */
  unsigned maybeCommitted : 3;  /* An index. It is 0 unless it is above that of `commit`. */
  byte acknowledged[3]          /* The highest index of this term that each peer has acknowledged, if above that of `commit`. */
}
Peer peer[3];

/* What the leader of a term has sent. It can still arrive after that leader's end. */
typedef Sent {
  unsigned leader : 2;
  unsigned log : 3;
  unsigned voteFor : 2;     /* The receiver of the promised vote that the leader's page has, or had when it closed. */
  unsigned isVoteSent : 1;
  byte stable[3]            /* The highest index in a `stable` message to each peer. */
}
Sent sent[TERMS + 1];

/* The last entry that any peer has treated as committed. A user may have been told of it. */
byte committed;

/* No peer takes a further step. */
bool isOutOfBounds;

/* `me` is the peer that takes the step. */
#define myTerm memory[me].term
#define myLog memory[me].log
#define myLeader sent[myTerm].leader
#define commitIndex(p) entry[peer[p].commit].index
#define leads(p) (peer[p].role == LEADER)
#define isLed(t) (sent[t].leader != NO_PEER && leads(sent[t].leader) && memory[sent[t].leader].term == t)
#define isOnMyDisk(e) contains(disk[me].log, e)

/* src/raft/state.ts: hasCommittedInTerm */
#define hasCommittedInTerm (leads(me) && entry[peer[me].commit].term == myTerm)

/* src/raft/quorum.ts: quorumValue, voteResult */
#define isMajority(peers, all) (2 * sizeOf((peers) & all) > sizeOf(all))
#define isQuorum(peers) (isMajority(peers, entry[myLog].voters) && \
  (!entry[myLog].outgoing || isMajority(peers, entry[myLog].outgoing)))

/* src/raft/configuration.ts: isVoter, isPairWith, isPairQuorum */
#define isVoter(p) has(entry[myLog].voters | entry[myLog].outgoing, p)
#define isPairWith(e, p) (p != me && !entry[e].outgoing && entry[e].voters == (only(me) | only(p)))
#define isPairQuorum(p) (p != me && !entry[myLog].outgoing && isVoter(me) && isVoter(p))

/* src/raft/log/log.ts: possibleConfigurations */
#define holdsAt(test, e) (e > ENTRIES || e < peer[me].commit || !contains(myLog, e) || test(e))
#define inAllPossible(test) (holdsAt(test, 0) && holdsAt(test, 1) && holdsAt(test, 2) && holdsAt(test, 3) && \
  holdsAt(test, 4) && holdsAt(test, 5) && holdsAt(test, 6) && holdsAt(test, 7))

/* Sets `choice` to any peer, entry, term or set of peers that passes the test. If none does, the peer takes no step. */
#define option(test, n, last) :: n <= last && test(n) -> choice = n
#define choosePeer(test) if option(test, 0, 2) option(test, 1, 2) option(test, 2, 2) :: else -> goto done fi
#define chooseUpTo(last, test) if option(test, 0, last) option(test, 1, last) option(test, 2, last) \
  option(test, 3, last) option(test, 4, last) option(test, 5, last) option(test, 6, last) option(test, 7, last) \
  :: else -> goto done fi
#define chooseEntry(test) chooseUpTo(newest, test)
#define chooseTerm(test) chooseUpTo(TERMS, test)
#define chooseVoters(test) chooseUpTo(7, test)

#define when(condition, action) if :: condition -> action :: else -> skip fi

/* These are 0 between two steps. */
byte choice;
byte firstChoice;
byte owedIndex;  /* The index that this step acknowledges after its write. */

/* A loop's counter, which is not part of the state. */
hidden byte each;

inline copy(from, to) {
  to.term = from.term;
  to.votedFor = from.votedFor;
  to.promisedTo = from.promisedTo;
  to.log = from.log
}
