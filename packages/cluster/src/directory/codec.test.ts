/** Tests the encoding of membership requests and responses, including corrupt bytes. */

import * as fc from "fast-check";
import { expect, test } from "vitest";
import { admissionOf, bootstrapped, history, intention } from "../../test/directory-arbitraries.ts";
import { jsonOf, rewritten } from "../../test/protobuf.ts";
import {
  decodeRequest,
  decodeResponse,
  encodeDirectoryCommand,
  encodeRequest,
  encodeResponse,
  encodeState,
} from "./codec.ts";
import type { DirectoryCommand } from "./command.ts";
import { bootstrapState } from "./membership/bootstrap.ts";
import { fromBootstrapJson, toBootstrapJson } from "./membership/bootstrap-json.ts";
import type { DirectoryRequest, DirectoryResponse } from "./request.ts";

const node = fc.integer({ min: 1, max: 2 ** 21 - 1 });
const replica = fc.record({ node, incarnation: fc.integer({ min: 1, max: 2 ** 32 - 1 }) });
const group = fc.integer({ min: 0, max: 2 ** 20 });
const version = fc.nat(Number.MAX_SAFE_INTEGER);
const admission = fc
  .tuple(node, fc.option(fc.string(), { nil: undefined }))
  .map(([id, zone]) => ({ ...admissionOf(id), zone }));
const maybe = <T>(value: fc.Arbitrary<T>) => fc.option(value, { nil: undefined });
const spans = fc.constantFrom(
  [{ from: 0, to: 2 ** 32 }],
  [
    { from: 5, to: 9 },
    { from: 20, to: 2 ** 31 },
  ],
);
const growth = { isAutomatic: maybe(fc.boolean()), bytesMax: maybe(version) };
const migration = fc.record({ number: node, source: group, target: group, spans });
const migrations = fc.record({
  last: node,
  done: fc.array(migration, { maxLength: 1 }),
  inFlight: maybe(migration),
  isCancelled: fc.boolean(),
  removed: fc.array(fc.record({ shard: group, idFloor: version }), { maxLength: 1 }),
});
const state = fc
  .tuple(
    fc.constantFrom(bootstrapped(1, 1), bootstrapped(3, 2), bootstrapped(5, 4)),
    fc.array(intention),
    fc.record({ migrations, growth: fc.record(growth), delimiter: fc.string() }, { requiredKeys: [] }),
  )
  .map(([start, intentions, more]) => ({
    ...([...history(start, intentions)].at(-1)?.after ?? start),
    ...more,
  }));
const commandOf = (kind: string, fields: object) =>
  fc.record({ kind: fc.constant(kind), ...fields }) as fc.Arbitrary<DirectoryCommand>;
const refusal = fc.record({
  code: fc.constantFrom("KHONSU_MEMBER_UNKNOWN" as const, "KHONSU_UNAVAILABLE" as const),
  message: fc.string(),
  retryable: fc.boolean(),
});
const command = fc.oneof(
  state.map((each) => ({ kind: "found" as const, state: each })),
  admission.map((each) => ({ kind: "admit" as const, admission: each })),
  node.map((each) => ({ kind: "remove" as const, node: each })),
  fc.record({
    kind: fc.constant("beginMove" as const),
    group,
    add: fc.option(node, { nil: undefined }),
    remove: fc.option(replica, { nil: undefined }),
  }),
  fc.record({ kind: fc.constant("cancelMove" as const), group, add: replica }),
  commandOf("cancelMove", { group, add: replica, isLost: fc.constant(true) }),
  commandOf("update", { node, address: maybe(fc.string()), weight: maybe(fc.constantFrom(0, 0.25, 3)) }),
  commandOf("retire", { node }),
  commandOf("setReplicas", { replicas: fc.nat(9) }),
  commandOf("endMove", { group, move: fc.record({ add: maybe(replica), remove: maybe(replica) }) }),
  commandOf("beginMigration", { source: group, target: maybe(group), spans, founders: fc.array(node) }),
  commandOf("cancelMigration", { migrationNumber: node }),
  commandOf("endMigration", { migrationNumber: node, isDone: fc.boolean() }),
  commandOf("removeShard", { shard: group, epoch: group, idFloor: version }),
  commandOf("setGrowth", growth),
);

const request: fc.Arbitrary<DirectoryRequest> = fc.oneof(
  fc.constantFrom<DirectoryRequest>(
    { kind: "supportsMigrations" },
    { kind: "usage" },
    { kind: "supportsLostReplicas" },
  ),
  fc.record({ kind: fc.constant("hello" as const), node, nonce: fc.string() }),
  admission.map((each): DirectoryRequest => ({ kind: "join", admission: each })),
  version.map((after): DirectoryRequest => ({ kind: "fetch", after })),
  command.map((each): DirectoryRequest => ({ kind: "change", command: each })),
  group.map((each): DirectoryRequest => ({ kind: "inspect", group: each })),
  fc.record({
    kind: fc.constant("changeGroup" as const),
    group,
    change: fc.record({
      kind: fc.constantFrom("add" as const, "promote" as const, "remove" as const, "transfer" as const),
      replica,
    }),
  }),
);

const load = fc.double({ min: 0, max: 4, noNaN: true });
const response: fc.Arbitrary<DirectoryResponse> = fc.oneof(
  fc.record({
    kind: fc.constant("usage" as const),
    load,
    replicas: fc.array(fc.record({ shard: group, isLeader: fc.boolean(), bytes: version, load })),
  }),
  fc.record({
    kind: fc.constant("greeting" as const),
    self: admission,
    clusterId: fc.option(fc.string(), { nil: undefined }),
    founding: fc.option(state, { nil: undefined }),
  }),
  state.map((each): DirectoryResponse => ({ kind: "state", state: each })),
  fc.constantFrom<DirectoryResponse>({ kind: "nothingNew" }, { kind: "groupChanged" }),
  version.map((each): DirectoryResponse => ({ kind: "outcome", outcome: { kind: "done", version: each } })),
  refusal.map(
    (each): DirectoryResponse => ({ kind: "outcome", outcome: { kind: "refused", refusal: each } }),
  ),
  refusal.map((each): DirectoryResponse => ({ kind: "refused", refusal: each })),
  fc.record({
    kind: fc.constant("group" as const),
    isLeader: fc.boolean(),
    isStopping: fc.boolean(),
    voters: fc.array(replica),
    learners: fc.array(replica),
  }),
);

test("requests and responses round-trip", async () => {
  await fc.assert(
    fc.property(request, (each) => {
      expect(decodeRequest(encodeRequest(each))).toEqual(each);
    }),
  );
  await fc.assert(
    fc.property(response, (each) => {
      expect(decodeResponse(encodeResponse(each))).toEqual(each);
    }),
  );
});

test("corrupt and random bytes give the one malformed error or a valid request", async () => {
  const malformed = expect.objectContaining({ code: "KHONSU_DIRECTORY_MALFORMED" });
  const holds = (bytes: Uint8Array) => {
    for (const decode of [decodeRequest, decodeResponse]) {
      try {
        decode(bytes);
      } catch (error) {
        expect(error).toEqual(malformed);
      }
    }
  };
  await fc.assert(fc.property(fc.uint8Array({ maxLength: 60 }), holds));
  const damaged = fc.tuple(
    fc.oneof(request.map(encodeRequest), response.map(encodeResponse)),
    fc.nat(),
    fc.nat(255),
  );
  await fc.assert(
    fc.property(damaged, ([bytes, at, value]) => {
      const copy = bytes.slice();
      if (copy.length > 0) copy[at % copy.length] = value;
      holds(copy);
      holds(copy.subarray(0, at % (copy.length + 1)));
    }),
  );
  expect(() => decodeRequest(new Uint8Array())).toThrow(malformed);
});

test("requests and responses are encoded exactly as protobuf's runtime encodes them", async () => {
  const property = fc.property(request, response, (sent, received) => {
    expect(encodeRequest(sent)).toEqual(rewritten("directory.v1.Request", encodeRequest(sent)));
    expect(encodeResponse(received)).toEqual(rewritten("directory.v1.Response", encodeResponse(received)));
  });
  await fc.assert(property, { numRuns: 500 });
});

test.each([-1, 2.5, 2 ** 32, Number.NaN])(
  "a command with the number %s is rejected before it is sent",
  (replicas) => {
    const command = { kind: "setReplicas", replicas } as const;
    expect(() => encodeDirectoryCommand(command)).toThrow();
    expect(() => encodeRequest({ kind: "change", command })).toThrow();
  },
);

test("the bootstrap state in a node record has protobuf's JSON form", () => {
  const members = [admissionOf(1), { ...admissionOf(2), zone: "b", weight: 0.5 }, admissionOf(3)];
  for (const delimiter of [undefined, "/"]) {
    const state = bootstrapState("cluster", members, { shardCount: 3, delimiter });
    const json = JSON.stringify(jsonOf("directory.v1.State", encodeState(state)));
    expect(JSON.stringify(toBootstrapJson(state))).toBe(json);
    expect(fromBootstrapJson(JSON.parse(json))).toStrictEqual(state);
  }
});
