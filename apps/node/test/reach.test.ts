/** Tests that reachability is reported for each address, even by a process that was delayed. */
import { once } from "node:events";
import { type AddressInfo, createServer } from "node:net";
import { afterAll, beforeAll, expect, test } from "vitest";
import { reach } from "../src/client/reach.ts";

const server = createServer();
let address: string;
beforeAll(async () => {
  await once(server.listen(0, "127.0.0.1"), "listening");
  address = `127.0.0.1:${(server.address() as AddressInfo).port}`;
});
afterAll(() => void server.close());

test("reachable addresses come first, and unreachable ones are reported", async () => {
  expect(await reach(["127.0.0.1:1", address], 60_000)).toEqual([address, "127.0.0.1:1"]);
  await expect(reach(["127.0.0.1:1"], 100)).rejects.toMatchObject({
    code: "KHONSU_UNAVAILABLE",
    message: expect.stringMatching(/^No node answers: 127\.0\.0\.1:1: .*khonsu start runs one here/),
  });
});

test("a process that was stalled for longer than the timeout still sees the result", async () => {
  const reached = reach([address], 5);
  const until = performance.now() + 20;
  while (performance.now() < until);
  expect(await reached).toEqual([address]);
});
