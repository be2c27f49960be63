import { expect, test } from "vitest";
import { type Ballot, compareBallots } from "../ballot.ts";
import type { Context } from "../context.ts";
import { Log } from "../log/log.ts";
import { sealCommand } from "../log/seal.ts";
import { NO_SLOT, slot } from "../log/slot.ts";
import type { MessageOf } from "../message.ts";
import { resolveOptions } from "../options.ts";
import { Outbox } from "../outbox.ts";
import { replicaId } from "../replica-id.ts";
import { Acceptor } from "./acceptor.ts";

const SELF = replicaId(1);
const LEADER = replicaId(2);
const ballot = (round: number): Ballot => ({ round, priority: 0, replica: LEADER });
const entry = (at: number, text: string) =>
  sealCommand({ client: 1, sequence: at, command: Buffer.from(text) }, slot(at));

/** An acceptor restarted from a disk with slots 1 to 3 decided, of which the first is unreadable. */
function damagedAcceptor(): { acceptor: Acceptor; log: Log } {
  const log = new Log(NO_SLOT);
  const context: Context = {
    self: SELF,
    options: resolveOptions({ self: SELF, seed: 1, start: { kind: "restart" } }),
    outbox: new Outbox(SELF),
    log,
    now: 0,
    elapsed: 0,
  };
  for (const at of [2, 3]) log.set(slot(at), ballot(1), entry(at, "decided"));
  return { acceptor: new Acceptor(context, ballot(1), [], NO_SLOT, slot(3)), log };
}

function accept(acceptor: Acceptor, round: number, at: number, text: string, decided = NO_SLOT): void {
  const message: MessageOf<"accept"> = {
    kind: "accept",
    ballot: ballot(round),
    first: slot(at),
    entries: [entry(at, text)],
    decided: NO_SLOT,
  };
  expect(acceptor.onAccept(LEADER, message, decided)).toBe(true);
}

/** Whether a promise reports slot `at` with a ballot above every other. */
const outranks = (acceptor: Acceptor, at: number): boolean =>
  acceptor
    .promiseFrom(slot(1), NO_SLOT)
    .entries.some((told) => told.slot === at && compareBallots(told.ballot, ballot(1e9)) > 0);

test("PX-14 an entry known to be decided outranks other acceptors' doubts, even after it was accepted again", () => {
  const { acceptor } = damagedAcceptor();
  expect(acceptor.promiseFrom(slot(1), NO_SLOT).doubtful).toEqual([1]);
  expect([outranks(acceptor, 2), outranks(acceptor, 3)]).toEqual([true, true]);
  accept(acceptor, 2, 2, "decided");
  expect([outranks(acceptor, 2), outranks(acceptor, 3)]).toEqual([true, true]);
});

test("PX-1 a decided entry is not replaced by the proposal of a leader that is unaware of it, which gets no vote", () => {
  const { acceptor, log } = damagedAcceptor();
  accept(acceptor, 2, 2, "another");
  expect(log.entryAt(slot(2))).toEqual(entry(2, "decided"));
  expect([acceptor.through, outranks(acceptor, 2)]).toEqual([NO_SLOT, true]);
  accept(acceptor, 2, 1, "first");
  expect(acceptor.through).toBe(1);
});

test("PX-1 a second value for a decided slot stops the replica, also after the entry is evicted", () => {
  const { acceptor, log } = damagedAcceptor();
  accept(acceptor, 2, 1, "first");
  log.evict(slot(1), 0);
  accept(acceptor, 2, 1, "first", slot(1));
  expect(() => accept(acceptor, 2, 1, "another", slot(1))).toThrow("PX-1");
});
