/** Tests that a node on a copy of its disk is rejected and told why, and that restarts are not (WIRE-13). */
import type { SeenStart } from "@khonsu/cluster/internal";
import { afterEach, expect, test } from "vitest";
import { startedAgain } from "../../cluster/src/directory/membership/starts.ts";
import { introduce, startNode, stateOf, stopAll, type TestNode, until, up } from "./helpers/nodes.ts";

afterEach(stopAll);

const FIRST = { count: 5, marks: [50, 40] };
const SECOND = { count: 6, marks: [60, 50, 40] };

function disowned({ events }: TestNode): string | undefined {
  const event = events.find(({ kind }) => kind === "disowned");
  return event?.kind === "disowned" ? event.error.message : undefined;
}

test.each([1, 3])("node %i on an old copy is rejected, even after both have restarted", async (node) => {
  const seen = new Map<number, SeenStart>();
  const memory = {
    get: (of: number) => seen.get(of),
    set: (of: number, start: SeenStart) => void seen.set(of, start),
  };
  const witness = await startNode(2, { memory });
  const original = await startNode(node, { starts: SECOND });
  introduce(witness, original);
  await up(witness, original);
  expect(seen.get(node)).toEqual({ incarnation: 1, count: 6, mark: 60 });
  await original.stop();
  await witness.stop();

  const restarted = await startNode(2, { memory });
  const copy = await startNode(node, { starts: { count: 6, marks: [61, 50, 40] } });
  introduce(restarted, copy);
  await until(() => disowned(copy) !== undefined);
  expect(disowned(copy)).toContain("is older than what other nodes have heard from it");
  expect(disowned(copy)).toContain("If a copy has misled node 2, stop that node too");
  expect(stateOf(restarted, copy)).not.toBe("up");
  expect(disowned(restarted)).toBeUndefined();
  await copy.stop();

  // A supervisor restarts the copy until its marks no longer reach back to the original's.
  const later = await startNode(node, { starts: { count: 7, marks: [71, 61] } });
  introduce(restarted, later);
  await until(() => disowned(later) !== undefined);
  await Promise.all([later.stop(), restarted.stop()]);
  const [last, latest] = [
    await startNode(2, { memory }),
    await startNode(node, { starts: { count: 8, marks: [81, 71] } }),
  ];
  introduce(last, latest);
  await until(() => disowned(latest) !== undefined || stateOf(last, latest) === "up");
  expect(disowned(latest)).toContain("is older");
  await latest.stop();

  const again = await startNode(node, { starts: { count: 7, marks: [70, 60, 50] } });
  introduce(last, again);
  await up(last, again);
  expect(disowned(again)).toBeUndefined();
});

test("a second process on a copy does not take over from a running one", async () => {
  const [witness, original] = [await startNode(2), await startNode(3, { starts: FIRST })];
  introduce(witness, original);
  await up(witness, original);
  const copy = await startNode(3, { starts: SECOND });
  copy.network.setPeers(new Map([[2, witness.address]]));
  await until(() => disowned(copy) !== undefined);
  expect(disowned(copy)).toContain("is a copy, and the node itself runs");
  expect(stateOf(witness, original)).toBe("up");
  expect(witness.network.status()[0]!.links).toBe(1);

  // The original restarts before the witness has noticed that the link to its former process is dead.
  await copy.stop();
  const restarted = await startNode(3, { starts: { count: 6, marks: [61, 50, 40] } });
  restarted.network.setPeers(new Map([[2, witness.address]]));
  await until(() => restarted.events.length > 0);
  expect(restarted.events[0]).toMatchObject({ kind: "down", code: "KHONSU_PEER_MISMATCH" });
});

test("the handshake accepts all the marks that a node keeps", async () => {
  let starts = startedAgain(undefined, 0, 0);
  // The count begins at 0, so the marks outnumber it until the first one is dropped.
  while (starts.marks.length > starts.count) starts = startedAgain(starts, starts.count + 1, 0);
  const [first, second] = [await startNode(2, { starts }), await startNode(3, { starts })];
  introduce(first, second);
  await until(() => first.events.length > 0);
  expect(first.events[0]).toMatchObject({ kind: "up" });
});

test("a node that does not count its starts can still connect", async () => {
  const [witness, original] = [await startNode(2, { starts: FIRST }), await startNode(3, { starts: SECOND })];
  introduce(witness, original);
  await up(witness, original);
  await original.stop();
  const older = await startNode(3);
  introduce(witness, older);
  await up(witness, older);
});
