/** Describes the directory's state for `codec.ts` (proto/khonsu/directory/v1/directory.proto). */
import type { RemovedShard } from "../ports/key-layout.ts";
import {
  bool,
  type Codec,
  checked,
  double,
  enumeration,
  type Field,
  type Fields,
  list,
  mapped,
  nested,
  omitted,
  optional,
  presentString,
  presentUint,
  record,
  string,
  uint,
  uint32,
} from "../wire/codec.ts";
import { malformed, rising } from "../wire/fields.ts";
import { migration } from "../wire/migration-codec.ts";
import type {
  DirectoryState,
  GroupMove,
  GroupRecord,
  GrowthPolicy,
  Member,
  MigrationRecord,
  ReplicaIdentity,
} from "./state.ts";

export function optionalUint32(number: number): Field<number | undefined> {
  return optional({ ...presentUint(number), read: (reader) => reader.uint32() });
}

export const replica: Codec<ReplicaIdentity> = checked(
  record<ReplicaIdentity>("a replica", { node: uint32(1), incarnation: uint32(2) }),
  (value) => {
    if (value.node < 1 || value.incarnation < 1)
      throw malformed(`a replica is ${value.node}#${value.incarnation}`);
    return value;
  },
);

export const move: Codec<GroupMove> = record<GroupMove>("a move", {
  add: optional(nested(1, replica)),
  remove: optional(nested(2, replica)),
});

export const growthFields: Fields<GrowthPolicy> = {
  isAutomatic: optional({ ...bool(1), write: (writer, value) => writer.presentUint(1, Number(value)) }),
  bytesMax: optional(presentUint(2)),
};

const member: Codec<Member> = record<Member>("a member", {
  node: uint32(1),
  address: string(2),
  zone: optional(presentString(3)),
  weight: double(4),
  incarnation: uint32(5),
  nonce: string(6),
  state: enumeration(7, [undefined, "active", "leaving", "gone"]),
});

const group: Codec<GroupRecord> = mapped(
  record<GroupRecord & { readonly founders: readonly ReplicaIdentity[] }>("a group", {
    group: uint32(1),
    replicas: list(2, replica),
    move: optional(nested(3, move)),
    founders: list(4, replica),
  }),
  ({ founders = [], ...rest }) => ({ ...rest, founders }),
  ({ founders, ...rest }) => {
    rising(rest.replicas, ({ node }) => node, "replicas");
    return founders.length > 0 ? { ...rest, founders } : rest;
  },
);

const migrations: Codec<MigrationRecord> = checked(
  record<MigrationRecord>("the key migrations", {
    last: uint32(1),
    done: list(2, migration),
    inFlight: optional(nested(3, migration)),
    isCancelled: bool(4),
    removed: list(5, record<RemovedShard>("a removed shard", { shard: uint32(1), idFloor: uint(2) })),
  }),
  (value) => {
    rising(value.done, ({ number }) => number, "key migrations");
    rising(value.removed, ({ shard }) => shard, "removed shards");
    return value;
  },
);

type StateMessage = Omit<DirectoryState, "members" | "groups"> & {
  readonly members: readonly Member[];
  readonly groups: readonly GroupRecord[];
};

export const directoryState: Codec<DirectoryState> = mapped(
  record<StateMessage>("a state", {
    version: uint(1),
    clusterId: string(2),
    shardCount: uint32(3),
    delimiter: optional(presentString(4)),
    replicas: uint32(5),
    lastIncarnation: uint32(6),
    members: list(7, member),
    groups: list(8, group),
    // Without these two, a decoded state has the same properties as the bootstrap state (PL-3).
    migrations: omitted(optional(nested(9, migrations))),
    growth: omitted(optional(nested(10, record("a growth policy", growthFields)))),
  }),
  (state) => ({ ...state, members: [...state.members.values()], groups: [...state.groups.values()] }),
  (message) => ({
    ...message,
    members: mapOf(message.members, ({ node }) => node, "members"),
    groups: mapOf(message.groups, (each) => each.group, "groups"),
  }),
);

function mapOf<T>(items: readonly T[], keyOf: (item: T) => number, what: string): ReadonlyMap<number, T> {
  return new Map(rising(items, keyOf, what).map((item) => [keyOf(item), item]));
}
