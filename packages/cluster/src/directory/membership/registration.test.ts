/** Tests how new nodes bootstrap a cluster or join one (PL-8). */
import { expect, test } from "vitest";
import { admissionOf, bootstrapped } from "../../../test/directory-arbitraries.ts";
import { ManualRuntime } from "../../../test/manual-runtime.ts";
import type { CallNode } from "../directory.ts";
import type { DirectoryResponse } from "../request.ts";
import { NodeRecordKeeper } from "./node-record.ts";
import { registerNode } from "./registration.ts";

const greeting = (node: number, clusterId?: string): DirectoryResponse => ({
  kind: "greeting",
  self: admissionOf(node),
  clusterId,
  founding: undefined,
});

/** Node 1 registers; `responses` gives the other nodes' response to each kind of request. */
async function registering(
  responses: (node: number, kind: string) => DirectoryResponse | undefined,
  founders?: readonly number[],
) {
  const runtime = new ManualRuntime();
  const record = await NodeRecordKeeper.open(
    { load: async () => undefined, save: async () => {} },
    1,
    () => "disk-1-1",
  );
  let isClosed = false;
  const call: CallNode = async (node, request) => {
    const response = responses(node, request.kind);
    if (response === undefined) throw new Error("unreachable");
    return response;
  };
  const done = registerNode({
    self: admissionOf(1),
    founders,
    seeds: [2, 3],
    layout: { shardCount: 2 },
    record,
    runtime,
    call,
    drawId: () => "drawn",
    isClosed: () => isClosed,
  });
  const close = () => {
    isClosed = true;
  };
  return { runtime, record, done, close };
}

test("PL-8: bootstraps only while every bootstrap member reports that it has no cluster", async () => {
  let isThere = false;
  const { runtime, record, done } = await registering(
    (node, kind) => (kind === "hello" && (node === 2 || isThere) ? greeting(node) : undefined),
    [1, 2, 3],
  );
  await runtime.pass(2000);
  expect(record.current.cluster).toBeUndefined();
  isThere = true;
  await runtime.pass(1000);
  expect((await done).clusterId).toBe("drawn");
  expect(record.current).toMatchObject({ cluster: { clusterId: "drawn", incarnation: 1 } });
  expect(record.current.replicas).toHaveLength(3);
});

test("PL-8: does not bootstrap if one bootstrap member has a cluster, even if the others are new", async () => {
  const { runtime, record, done, close } = await registering(
    (node, kind) => (kind === "hello" ? greeting(node, node === 2 ? "older" : undefined) : undefined),
    [1, 2, 3],
  );
  await runtime.pass(3000);
  expect(record.current.cluster).toBeUndefined();
  close();
  await Promise.all([expect(done).rejects.toMatchObject({ code: "KHONSU_UNAVAILABLE" }), runtime.pass(1000)]);
});

test("members of different clusters are a configuration error", async () => {
  const { done } = await registering((node, kind) =>
    kind === "hello" ? greeting(node, `cluster-${node}`) : undefined,
  );
  await expect(done).rejects.toMatchObject({ code: "KHONSU_CLUSTER_MISMATCH" });
});

test("a non-retryable rejection ends the attempt with its code", async () => {
  const refusal = { code: "KHONSU_NODE_ID_TAKEN", message: "taken", retryable: false } as const;
  const { done } = await registering((node, kind) =>
    kind === "hello" ? greeting(node, "cluster") : { kind: "refused", refusal },
  );
  await expect(done).rejects.toMatchObject({ code: "KHONSU_NODE_ID_TAKEN" });
});

test("joins a cluster under the incarnation that the cluster assigns", async () => {
  const state = bootstrapped(3, 2);
  const member = { ...admissionOf(1), incarnation: 7, state: "active" as const };
  const joined = { ...state, version: 5, lastIncarnation: 7, members: new Map(state.members).set(1, member) };
  const { done, record } = await registering((node, kind) => {
    if (kind === "hello") return greeting(node, "cluster");
    return kind === "join"
      ? { kind: "outcome", outcome: { kind: "done", version: 5 } }
      : { kind: "state", state: joined };
  });
  expect((await done).version).toBe(5);
  expect(record.current).toMatchObject({
    cluster: { clusterId: "cluster", incarnation: 7 },
    replicas: [],
    founding: undefined,
  });
});
