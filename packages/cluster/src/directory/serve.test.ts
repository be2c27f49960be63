/** Tests how a node serves other nodes' membership requests (PL-8, PL-9). */
import { expect, test } from "vitest";
import { admissionOf, bootstrapped } from "../../test/directory-arbitraries.ts";
import { ManualRuntime } from "../../test/manual-runtime.ts";
import type { Consensus } from "../ports/consensus.ts";
import { type CallNode, Directory } from "./directory.ts";
import { DirectoryLog } from "./directory-log.ts";
import { type NodeRecord, NodeRecordKeeper } from "./membership/node-record.ts";
import type { DirectoryResponse } from "./request.ts";
import { type ServeContext, serveRequest } from "./serve.ts";

const unreachable: CallNode = async () => {
  throw new Error("unreachable");
};

/** Node 1 of three, which decides directory changes locally. */
async function nodeOne(
  call: CallNode = unreachable,
  state = bootstrapped(3, 2),
): Promise<ServeContext & { log: DirectoryLog }> {
  const directory = new Directory({ self: 1, runtime: new ManualRuntime(), call });
  const log = new DirectoryLog((each) => directory.learn(each));
  const consensus: Consensus = {
    propose: async (command) => log.apply(0, command),
    readBarrier: async () => {},
    status: () => ({ isLeader: true, leader: 1, applied: 0 }),
  };
  directory.host(consensus);
  await directory.change({ kind: "found", state });
  const record = await NodeRecordKeeper.open(
    { load: async () => undefined, save: async () => {} },
    1,
    () => "disk-1-1",
  );
  const cluster = { clusterId: state.clusterId, incarnation: 1 };
  await record.change((current: NodeRecord) => ({ ...current, cluster, founding: state }));
  return {
    self: admissionOf(1),
    record,
    directory,
    log,
    consensusOf: () => undefined,
    call,
    isStopping: false,
    onRoomReport: () => {},
    usage: () => ({ load: 0, replicas: [] }),
  };
}

const codeOf = (reply: DirectoryResponse) => (reply.kind === "refused" ? reply.refusal.code : reply.kind);

test("PL-9: an empty disk with the number of a live member is rejected, and admitted once that member is down", async () => {
  const alive: CallNode = async () => ({
    kind: "greeting",
    self: admissionOf(3),
    clusterId: "cluster",
    founding: undefined,
  });
  const taken = await serveRequest(await nodeOne(alive), { kind: "join", admission: admissionOf(3, 2) }, 3);
  expect(codeOf(taken)).toBe("KHONSU_NODE_ID_TAKEN");
  const context = await nodeOne();
  expect(codeOf(await serveRequest(context, { kind: "join", admission: admissionOf(3, 2) }, 3))).toBe(
    "outcome",
  );
  expect(context.log.state!.members.get(3)).toMatchObject({ incarnation: 2, nonce: "disk-3-2" });
  // A second one would leave no majority.
  expect(codeOf(await serveRequest(context, { kind: "join", admission: admissionOf(2, 2) }, 2))).toBe(
    "KHONSU_MAJORITY_LOST",
  );
});

test.each([true, false, undefined])("a replica with canLead %s is inspected accordingly", async (canLead) => {
  const consensus = {
    status: () => ({ isLeader: false, leader: 2, applied: 0, canLead }),
    admin: { membership: () => ({ voters: [], learners: [] }) },
  };
  const context = { ...(await nodeOne()), consensusOf: () => consensus as unknown as Consensus };
  const view = await serveRequest(context, { kind: "inspect", group: 0 }, 2);
  expect(view).toMatchObject({ kind: "group", isStopping: canLead === false });
});

test("PL-8: the bootstrap state is given only to a bootstrap member that has its original disk", async () => {
  const context = await nodeOne();
  const founding = async (node: number, nonce: string) => {
    const reply = await serveRequest(context, { kind: "hello", node, nonce }, node);
    return reply.kind === "greeting" ? [reply.clusterId, reply.founding?.version] : undefined;
  };
  expect(await founding(2, "disk-2-1")).toEqual(["cluster", 1]);
  expect(await founding(2, "disk-2-2")).toEqual(["cluster", undefined]);
  expect(await founding(9, "disk-9-1")).toEqual(["cluster", undefined]);
});

test("a node that cannot make a requested change does not forward it", async () => {
  const asked: number[] = [];
  const context = await nodeOne(async (node) => {
    asked.push(node);
    throw new Error("unreachable");
  });
  context.directory.host({
    propose: () => Promise.reject(new Error("the disk has failed")),
    readBarrier: async () => {},
    status: () => ({ isLeader: false, leader: 2, applied: 0 }),
  });
  const change = { kind: "change", command: { kind: "found", state: bootstrapped(3, 2) } } as const;
  expect(codeOf(await serveRequest(context, change, 2))).toBe("KHONSU_UNAVAILABLE");
  expect(asked).toEqual([]);
});

test("a request that this node cannot serve is rejected, and can be retried at another", async () => {
  const context = await nodeOne();
  for (const request of [
    { kind: "inspect", group: 0 } as const,
    { kind: "changeGroup", group: 0, change: { kind: "add", replica: { node: 2, incarnation: 1 } } } as const,
  ]) {
    expect(await serveRequest(context, request, 2)).toMatchObject({
      kind: "refused",
      refusal: { code: "KHONSU_UNAVAILABLE", retryable: true },
    });
  }
  expect(codeOf(await serveRequest(context, { kind: "fetch", after: 1 }, 2))).toBe("nothingNew");
  expect(codeOf(await serveRequest(context, { kind: "fetch", after: 0 }, 2))).toBe("state");
});
