/**
 * The notes on the pages of SmallBank, YCSB and TPC-C: what is compared, and how to read the tables of
 * aborts.
 */

const WHERE = `_Embedded_ is one process in memory, with 16 callers whose transactions interleave at each
\`await\`. Its peers are SQLite in memory and lmdb without syncing, which run the same bodies one transaction at
a time. _Three nodes_ are three processes on loopback, where a majority syncs each write before it is
acknowledged. Another process drives them, with a session for each transaction in flight. If a workload reads
and writes single records, three members of etcd run the same bodies: one call compares the revisions of the
keys read and applies the writes. TPC-C and the scans of YCSB E have no counterpart in etcd. A transaction
counts once it has committed, however often it was retried.`;

const ABORTS = `The tables of aborts come from a separate run of the size of a round, which records each attempt.
An abort is an attempt that ended in a conflict and was retried. It was unnecessary if committing the
transaction at that moment would have closed no cycle in the dependency graph of the committed transactions,
ignoring real-time order. In a cluster that moment is not known exactly, so there are two figures: the first
counts every requested commit as committed, and the second only the acknowledged ones.`;

const KINDS = `Kinds of aborts: \`write-write\`, another transaction has written a key since the snapshot (first
committer wins; in the embedded store this includes transactions that had read the key); \`read-write\`, a key
that was read has a newer version; \`phantom\`, the same for a scanned range or an absent key; \`busy\`, another
transaction had prepared to commit the key, and did not finish within a short wait; \`validation\`, data that a
read-only transaction had read was overwritten before it ended. Its reads are still consistent, but strict
serializability requires them to be no older than its start, so these aborts count as unnecessary.`;

export const WORKLOAD_NOTES = [WHERE, ABORTS, KINDS].map((text) => text.replaceAll("\n", " "));
