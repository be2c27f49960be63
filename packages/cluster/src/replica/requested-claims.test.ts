/** Tests who is refused by the claims that clients request, and when such a claim begins (TX-56). */
import type { CommitTimestamp } from "@khonsu/core/isolation";
import { expect, test } from "vitest";
import { ManualRuntime } from "../../test/manual-runtime.ts";
import { change, cities, range, TableLog, writeOf } from "../../test/table-log.ts";
import { type ClaimRequest, releaseOf } from "../ports/claim-request.ts";
import type { Consensus } from "../ports/consensus.ts";
import { LATEST_VERSION } from "../shard/feature-versions.ts";
import type { ShardTransaction } from "../shard/transaction.ts";
import { encodeCommand } from "../wire/command-codec.ts";
import { Certifications } from "./certifications.ts";
import { ShardLog } from "./shard-log.ts";

const at = (timestamp: number) => timestamp as CommitTimestamp;

/** Its token is its age. */
const claimOf = (token: number, holdMs = 5000): ClaimRequest => ({
  token,
  since: at(token),
  holdMs,
  keys: [],
  ranges: [],
  rows: [{ key: "table", keyColumn: "id", rows: [1] }],
});

/** A leader whose log applies an entry 10 ms after it is proposed. */
function setUp() {
  const [runtime, log, filled] = [
    new ManualRuntime(),
    new ShardLog(0, () => {}),
    new TableLog(LATEST_VERSION),
  ];
  filled.commit(change(cities([1, 2], () => "")));
  for (const entry of filled.entries) log.apply(0, entry);
  const propose = (entry: Uint8Array) =>
    new Promise((resolve) => runtime.schedule(10, () => resolve(log.apply(0, entry))));
  const status = { isLeader: true };
  const consensus = { propose, status: () => status } as unknown as Consensus;
  const certifications = new Certifications({ log, consensus, runtime, lockMs: 100 });
  const events: string[] = [];
  const note = (event: string) => events.push(`${event} at ${runtime.now() - begun}`);
  const begun = runtime.now();
  let birth = 100;
  const write = (
    rows: readonly number[],
    random = 0,
    kind: "commit" | "prepare" = "commit",
    proposed = 50,
  ) => {
    const times = { snapshot: log.machine.clock, proposed: at(proposed), observed: at(0) };
    const writes = [writeOf(change(cities(rows, () => "")))];
    const request: ShardTransaction = {
      isolation: "read-committed",
      ...times,
      reads: [],
      ranges: [],
      writes,
      readBack: [],
    };
    const [home, participants] = kind === "commit" ? [0, [0]] : [1, [0, 1]];
    const id = { birth: birth++, random, home };
    void certifications
      .submit({ kind, id, participants, request, votes: undefined })
      .then((status) => note(`${random} ${status.kind}`));
    return id;
  };
  const claim = (request: ClaimRequest) =>
    void certifications.claim(request).then(() => request.holdMs > 0 && note(`${request.token} claimed`));
  const pass = async (milliseconds: number) => {
    await runtime.pass(0);
    for (let left = milliseconds; left > 0; left -= 10) await runtime.pass(10);
    return events.splice(0);
  };
  const waitForRelease = (token: number) =>
    void certifications
      .waitForClaimRelease(token)
      .then((hasEnded) => note(`${token} ${hasEnded ? "ended" : "lasts"}`));
  return { claim, log, waitForRelease, pass, status, write };
}

test("only a writer of a claimed row is refused, unless it is older than the claimant", async () => {
  const { claim, pass, write } = setUp();
  claim(claimOf(5));
  write([1], 7);
  write([2], 8);
  write([1], 9, "commit", 5);
  expect((await pass(10)).sort()).toEqual([
    "5 claimed at 0",
    "7 refused at 0",
    "8 committed at 10",
    "9 committed at 10",
  ]);
});

test("a large change counts as a write of its table", async () => {
  const { claim, pass, write } = setUp();
  claim({ ...claimOf(5), keys: ["other"], rows: [] });
  write(range(2, 30_000), 7);
  expect(await pass(10)).toContain("7 committed at 10");
  claim(claimOf(6));
  write(range(2, 30_000), 8);
  expect(await pass(10)).toContain("8 refused at 10");
});

test("a claimant passes younger claims, keeps its own if it is refused, and ends it by its commit", async () => {
  const { claim, pass, write } = setUp();
  claim(claimOf(6));
  claim(claimOf(5));
  await pass(0);
  write([1], 6);
  write([1], 5);
  expect(await pass(10)).toEqual(["6 refused at 0", "5 committed at 10"]);
  write([1], 9);
  write([1], 6);
  expect(await pass(10)).toEqual(["9 refused at 10", "6 committed at 20"]);
  write([1], 9);
  expect(await pass(10)).toEqual(["9 committed at 30"]);
});

test("a claim begins once the writers before it have ended, and its time runs from then", async () => {
  const { claim, log, pass, write } = setUp();
  const id = write([1], 8, "prepare");
  claim(claimOf(5, 50));
  expect(await pass(100)).toEqual(["8 prepared at 10"]);
  log.apply(
    0,
    encodeCommand({ kind: "decide", id, outcome: { kind: "aborted", reason: { kind: "recovery" } } }),
  );
  expect(await pass(40)).toEqual(["5 claimed at 100"]);
  write([1], 7);
  expect(await pass(10)).toEqual(["7 refused at 140"]);
  write([1], 9);
  expect(await pass(10)).toEqual(["9 committed at 160"]);
});

test("a claim expires after 30 seconds at most", async () => {
  const { claim, pass, write } = setUp();
  claim(claimOf(5, 2 ** 30));
  await pass(30_000);
  write([1], 9);
  expect(await pass(10)).toEqual(["9 committed at 30010"]);
});

test("of many claims the oldest stay", async () => {
  const { claim, pass, write } = setUp();
  for (let token = 1; token <= 20; token++) claim(claimOf(token));
  for (let token = 2; token <= 16; token++) claim(releaseOf(token));
  await pass(0);
  write([1], 98);
  claim(releaseOf(1));
  write([1], 99);
  expect(await pass(10)).toEqual(["98 refused at 0", "99 committed at 10"]);
});

test("a wait for a claim ends with its release or expiry, and otherwise after a second", async () => {
  const { claim, waitForRelease, pass } = setUp();
  for (const request of [claimOf(5), claimOf(6), claimOf(7, 300)]) claim(request);
  await pass(0);
  for (const token of [4, 5, 6, 7]) waitForRelease(token);
  expect(await pass(100)).toEqual(["4 ended at 0"]);
  claim(releaseOf(5));
  expect(await pass(1000)).toEqual(["5 ended at 100", "7 ended at 300", "6 lasts at 1000"]);
});

test("the claims of a former leader refuse nobody", async () => {
  const { claim, pass, status, write } = setUp();
  claim(claimOf(5));
  status.isLeader = false;
  write([1], 9);
  expect(await pass(10)).toContain("9 committed at 10");
});
