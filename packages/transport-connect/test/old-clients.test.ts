/** PT-14: a client that does not say that it knows partitions is refused. */
import { expect, onTestFinished, test, vi } from "vitest";
import { RequestDispatcher } from "../src/clients/server/request-dispatcher.ts";
import { one } from "./helpers/batches.ts";
import { MemoryCluster } from "./helpers/memory-cluster.ts";

test("a client of an old release is told to upgrade, whether it reads or writes", async () => {
  const cluster = await MemoryCluster.open();
  const { openAccount } = RequestDispatcher.prototype;
  const spy = vi.spyOn(RequestDispatcher.prototype, "openAccount");
  spy.mockImplementation(function (this: RequestDispatcher, ...args) {
    const { serve, leave } = openAccount.apply(this, args);
    return { serve: (request, onReply) => serve({ ...request, knowsPartitions: false }, onReply), leave };
  });
  const client = await cluster.connect();
  onTestFinished(async () => {
    spy.mockRestore();
    await client.close();
    await cluster.close();
  });
  const refusal = { code: "KHONSU_PROTOCOL_VERSION", message: expect.stringContaining("Upgrade it") };
  await expect(client.transact((tx) => tx.read("a"))).rejects.toMatchObject(refusal);
  await expect(client.transact((tx) => tx.write("a", one(1)))).rejects.toMatchObject(refusal);
});
