import { create } from "@bufbuild/protobuf";
import { expect, test } from "vitest";
import { ManualClock } from "../../test/helpers/manual-clock.ts";
import { TransportError } from "../errors.ts";
import { DescribeResponseSchema } from "../gen/khonsu/client/v1/client_pb.ts";
import type { ClientLink } from "./client-link.ts";
import { Connections } from "./connections.ts";

const LOST = new TransportError("KHONSU_PEER_UNREACHABLE", "the link of the test broke");

/** Connections to nodes 1 and 2, and a way to break each link that they have opened. */
function connectionsOf(...addresses: string[]) {
  const gone = new Set<string>();
  const runtime = Object.assign(new ManualClock(), { random: () => 0.5 });
  const breaks: (() => void)[] = [];
  const attempts: number[] = [];
  const open = async (address: string): Promise<ClientLink> => {
    attempts.push(runtime.now());
    if (gone.has(address)) throw new TransportError("KHONSU_PEER_UNREACHABLE", `${address} is gone`);
    const { promise, resolve } = Promise.withResolvers<TransportError>();
    breaks.push(() => resolve(LOST));
    return {
      address,
      description: create(DescribeResponseSchema, { clusterId: "c", node: Number(address.split(":")[1]) }),
      broken: promise,
      retire: () => {},
      close: () => {},
      call: () => Promise.reject(LOST),
    };
  };
  return {
    connections: new Connections({ addresses, open, runtime, connectMs: 100 }),
    breaks,
    gone,
    runtime,
    attempts,
  };
}

async function settle(): Promise<void> {
  for (let step = 0; step < 20; step++) await Promise.resolve();
}

test("an abandoned link that breaks does not remove a newer link to the same node", async () => {
  const { breaks, connections } = connectionsOf("a:1");
  const first = await connections.link(1000);
  connections.leave(first);
  const second = await connections.link(1000);
  expect(second).not.toBe(first);
  breaks[0]!();
  await settle();
  expect([connections.nodes, connections.linkTo(0)]).toEqual([[1], second]);
});

test("a link to a leader becomes the main link when the main link breaks", async () => {
  const { breaks, connections } = connectionsOf("a:1");
  const main = await connections.link(1000);
  connections.onLeaders({ nodes: [2], members: [{ node: 2, address: "a:2" }] });
  expect(connections.linkTo(0)).toBe(main);
  await settle();
  expect(connections.linkTo(0)?.address).toBe("a:2");
  breaks[0]!();
  await settle();
  expect([connections.address, connections.linkTo(1)?.address]).toEqual(["a:2", "a:2"]);
});

test("addresses at which no node responds are reported missing, whether or not the others have links", async () => {
  const { connections, gone } = connectionsOf("a:1", "a:2", "a:3", "a:4");
  await connections.link(1000);
  gone.add("a:1").add("a:2").add("a:4");
  expect(await connections.missing()).toEqual(["a:2", "a:4"]);
  expect(connections.nodes).toEqual([1, 3]);
});

test("if no node can be reached, the error lists the reason for each", async () => {
  const { connections, gone } = connectionsOf("a:1", "a:2");
  gone.add("a:1").add("a:2");
  await expect(connections.link(0)).rejects.toMatchObject({
    code: "KHONSU_UNAVAILABLE",
    message: "No node can be reached: a:1 is gone; a:2 is gone",
  });
});

test("in an outage all requests share attempts that become rarer, and the client still recovers", async () => {
  const { connections, gone, runtime, attempts } = connectionsOf("a:1");
  const pass = async (milliseconds: number) => {
    for (let passed = 0; passed < milliseconds; passed += 50) {
      runtime.pass(50);
      await settle();
    }
  };
  gone.add("a:1");
  const links: Promise<ClientLink>[] = [];
  for (let request = 0; request < 10; request++) {
    links.push(connections.link(Number.POSITIVE_INFINITY));
    await pass(100);
  }
  await pass(59_000);
  expect(attempts.filter((at) => at <= 1000).length).toBeGreaterThan(5);
  expect(attempts.filter((at) => at > 30_000).length).toBeLessThan(12);
  gone.clear();
  await pass(5000);
  expect(new Set(await Promise.all(links)).size).toBe(1);
});

test("a request that waits for the next attempt ends at its deadline, or when the client closes", async () => {
  const { connections, gone, runtime, attempts } = connectionsOf("a:1");
  gone.add("a:1");
  const [brief, patient] = [connections.link(10), connections.link(1000)];
  await settle();
  runtime.pass(10);
  await expect(brief).rejects.toMatchObject({ code: "KHONSU_UNAVAILABLE" });
  connections.close(LOST);
  await expect(patient).rejects.toMatchObject({ code: "KHONSU_STORE_CLOSED" });
  expect(attempts).toEqual([0]);
});
