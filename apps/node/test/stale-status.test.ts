/** Commands that wait for a change do not rely on a node that has not learned of it yet. */
import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { expect, test } from "vitest";
import { runKhonsu } from "./run-khonsu.ts";

/** Runs a command against a node that reports `before`, and after a change each of `later` in turn. */
async function runAgainst(before: object, later: object[], ...args: string[]) {
  let isChanged = false;
  let status = before;
  await using server = createServer((request, response) => {
    if (request.method === "POST") isChanged = true;
    else if (isChanged) status = later.shift() ?? status;
    response.end(
      JSON.stringify({ format: 1, node: 1, placement: { version: 0 }, members: [], shards: [], ...status }),
    );
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  const outcome = await runKhonsu(
    ...args,
    "--address",
    `127.0.0.1:${(server.address() as AddressInfo).port}`,
  );
  return { ...outcome, unread: later.length };
}

const at = (version: number, keyShare: number) => ({
  placement: { version, shift: null },
  shards: [{ shard: 0, keyShare }],
});

// The tests run concurrently, because the commands pause between their requests.
test.concurrent("a split is not considered cancelled before the node knows that it began", async () => {
  const outcome = await runAgainst(at(5, 1), [at(5, 1), at(4, 1), at(7, 0.5)], "shards", "split", "0");
  expect(outcome).toMatchObject({ status: 0, stderr: "shard 0 is split\n", unread: 0 });
});

test.concurrent("a cancelled split is reported", async () => {
  const outcome = await runAgainst(at(5, 1), [at(8, 1)], "shards", "split", "0");
  expect(outcome).toMatchObject({
    status: 1,
    stderr: expect.stringContaining("the key migration was cancelled"),
  });
});

test.concurrent("a member is not considered removed because a starting node knows no members", async () => {
  const members = (state: string) => ({ ...at(1, 1), members: [{ node: 1, state, link: "self" }] });
  const outcome = await runAgainst(
    members("active"),
    [{}, members("leaving"), members("gone")],
    "members",
    "remove",
    "1",
  );
  expect(outcome).toMatchObject({ status: 0, unread: 0 });
});

test.concurrent("shards are not considered merged because a starting node knows none", async () => {
  const outcome = await runAgainst({ ...at(0, 0), shards: [] }, [], "shards", "merge", "--all");
  expect(outcome.stderr).toContain("KHONSU_UNAVAILABLE: The node does not know its cluster yet");
});

test.concurrent("the list explains why a leader does nothing, and handles fields that an older node omits", async () => {
  const usage = { bytes: 3 * 2 ** 30, load: 0.8, outlook: "indivisible-data" };
  const led = { keyShare: 0.5, leader: 1, replicas: [1], here: { role: "leader" } };
  const status = {
    ...at(5, 1),
    shards: [
      { shard: 0, ...led, usage },
      { shard: 2, ...led },
    ],
  };
  const text = String((await runAgainst(status, [], "shards", "list")).stdout);
  expect(text).toMatch(/0 │ +50% │ +3 GiB │ +80% │.*\n.* 2 │ +50% │ +– │ +– │/);
  expect(text).toContain("Shard 0 is large, but one key or placement prefix has most of its data.");
});
