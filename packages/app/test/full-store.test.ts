/** An app on a store that accepts no more data still starts, and its functions still delete. */
import { Khonsu, KhonsuError, MemoryStorage } from "@khonsu/core";
import { expect, test } from "vitest";
import { TestCluster } from "../../testkit/src/simulator/cluster/test-cluster.ts";
import { VirtualRuntime } from "../../testkit/src/simulator/cluster/virtual-runtime.ts";
import { Prng } from "../../testkit/src/simulator/prng.ts";
import { newCallId } from "../src/call-id.ts";
import { errorCodeOf } from "../src/reply.ts";
import { type Body, bank } from "./bank.ts";
import { start, type TestStore, wallClockOf } from "./stores.ts";

type Fillable = TestStore & { readonly fill: () => void };

async function embedded(): Promise<Fillable> {
  const runtime = new VirtualRuntime(new Prng(1));
  let full: KhonsuError | undefined;
  const storage = Object.assign(new MemoryStorage(), { refusal: () => full });
  const store = await Khonsu.open({ runtime, storage });
  const fill = (): void => {
    full = new KhonsuError("KHONSU_STORAGE_FULL", "The disk is full");
  };
  return { store, runtime, fill, [Symbol.asyncDispose]: () => store.close() };
}

async function cluster(): Promise<Fillable> {
  const nodes = await TestCluster.open({ seed: 1, nodes: 1, shards: 2, measuresRoom: true });
  const fill = () => void nodes.shortages.set(1, "it is full");
  const close = async () => nodes.close();
  return { store: nodes.node(1).session(), runtime: nodes.runtime, fill, [Symbol.asyncDispose]: close };
}

const deleting: Body = ({ tables }) => tables.accounts.delete("ann");
const deletingAlone: Body = ({ tables, tx }) => {
  tx.savepoint("alone");
  return tables.accounts.delete("bob");
};

test.each([embedded, cluster])("an app restarts and deletes on a full store (%#)", async (open) => {
  await using subject = await open();
  const { runtime } = subject;
  const first = (await start(bank(), subject)).running;
  for (const id of ["ann", "bob"]) await runtime.settle(first.as({ id }).add(5));
  await runtime.settle(first.close());
  subject.fill();
  // The stored routes of calls have to be extended by then.
  await runtime.elapse(360_000);
  const { running } = await start(bank(deleting, deletingAlone), subject);
  const caller = { kind: "user", user: { id: "cy", issuer: "", claims: {} } } as const;
  const send = async (name: string, args: string) =>
    errorCodeOf(
      await runtime.settle(running.respond({ name, args, caller, id: newCallId(wallClockOf(subject)) })),
    );
  expect(await send("add", "1")).toBeDefined();
  expect([await send("perform", "0"), await send("perform", "1")]).toEqual([undefined, undefined]);
  for (const id of ["ann", "bob", "cy"]) expect(await runtime.settle(running.as({ id }).balance())).toBe(0);
});
