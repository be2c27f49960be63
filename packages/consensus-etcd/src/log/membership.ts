/**
 * The replicas of a group, stored in a record in etcd. Every replica reads the whole log from etcd, so the
 * record has no effect on data. It shows the directory how far a move has progressed, and a replica when it
 * may leave.
 */
import type { GroupMembership } from "@khonsu/cluster";
import type { ReplicaIdentity } from "@khonsu/cluster/internal";
import { compareAbsent, compareModified, type Etcd, put, rangeOf, readBy, remove } from "../client/etcd.ts";
import { EtcdError } from "../errors.ts";
import type { KeyValue } from "../gen/etcdserverpb/rpc_pb.ts";
import { decodeJson, encodeJson } from "./json.ts";
import type { Keys } from "./keys.ts";

interface MembersRecord extends GroupMembership {
  /** The format of the group's keys. A version that does not know it must not open the group. */
  readonly format: number;
}

/** The format that this version writes and reads. */
const FORMAT = 1;
const NOTHING = new Uint8Array();

export interface MembershipOptions {
  readonly etcd: Etcd;
  readonly keys: Keys;
  readonly group: number;
  readonly self: ReplicaIdentity;
  /** The record when the replica was opened. */
  readonly record: KeyValue;
}

export class EtcdMembership {
  readonly #etcd: Etcd;
  readonly #key: Uint8Array;
  readonly #self: ReplicaIdentity;
  #members: MembersRecord;
  #revision: bigint;
  /** Whether the record has ever listed this replica. */
  #wasMember: boolean;
  #isPromoting = false;

  constructor({ etcd, group, keys, record, self }: MembershipOptions) {
    this.#etcd = etcd;
    this.#key = keys.record(group, "members");
    this.#self = self;
    this.#members = read(record);
    this.#revision = record.modRevision;
    this.#wasMember = this.#has(self);
  }

  get current(): GroupMembership {
    const { learners, voters } = this.#members;
    return { voters, learners };
  }

  get role(): "follower" | "learner" | "outsider" {
    if (includes(this.#members.voters, this.#self)) return "follower";
    return this.#has(this.#self) ? "learner" : "outsider";
  }

  /** @throws EtcdError `KHONSU_REPLICA_RETIRED` once this replica was removed */
  learn(record: KeyValue): void {
    if (record.modRevision <= this.#revision) return;
    this.#members = read(record);
    this.#revision = record.modRevision;
    const isMember = this.#has(this.#self);
    if (this.#wasMember && !isMember) {
      throw new EtcdError("KHONSU_REPLICA_RETIRED", "The replica was removed from its group");
    }
    this.#wasMember = isMember;
  }

  /** See `GroupAdmin.changeMembers`. */
  async change(kind: "add" | "promote" | "remove", replica: ReplicaIdentity): Promise<void> {
    if (kind === "add") {
      await this.#change((members) =>
        this.#has(replica) ? members : { ...members, learners: [...members.learners, replica] },
      );
    } else if (kind === "remove") {
      await this.#change((members) => ({
        ...members,
        voters: without(members.voters, replica),
        learners: without(members.learners, replica),
      }));
    } else if (!includes(this.#members.voters, replica)) {
      // A learner promotes itself in `promoteAfter`, so "promote" only checks that it has.
      const message = `Cannot promote the replica on node ${replica.node}: it has not caught up`;
      throw new EtcdError("KHONSU_LEARNER_BEHIND", message);
    }
  }

  /** A learner promotes itself to voter once it has caught up. */
  promoteAfter(catchUp: () => Promise<void>): void {
    if (this.role !== "learner" || this.#isPromoting) return;
    this.#isPromoting = true;
    const self = this.#self;
    catchUp()
      .then(() =>
        this.#change((members) =>
          includes(members.learners, self)
            ? { ...members, learners: without(members.learners, self), voters: [...members.voters, self] }
            : members,
        ),
      )
      .catch(() => {})
      .finally(() => {
        this.#isPromoting = false;
      });
  }

  #has(replica: ReplicaIdentity): boolean {
    return includes(this.#members.voters, replica) || includes(this.#members.learners, replica);
  }

  async #change(change: (members: MembersRecord) => MembersRecord): Promise<void> {
    for (;;) {
      const changed = change(this.#members);
      if (changed === this.#members) return;
      const response = await this.#etcd.txn({
        compare: [compareModified(this.#key, this.#revision)],
        success: [put(this.#key, encodeJson(changed)), rangeOf({ key: this.#key })],
        failure: [rangeOf({ key: this.#key })],
      });
      const [record] = readBy(response, response.succeeded ? 1 : 0);
      if (record === undefined) throw missing("The record of the group's members is gone from etcd");
      this.learn(record);
      if (response.succeeded) return;
    }
  }
}

/**
 * Bootstraps a group's log unless another node already has: writes the members and entry 0 in one
 * transaction.
 *
 * @returns the membership record
 */
export async function found(
  etcd: Etcd,
  keys: Keys,
  group: number,
  voters: readonly ReplicaIdentity[],
): Promise<KeyValue> {
  const key = keys.record(group, "members");
  const members: MembersRecord = { format: FORMAT, voters, learners: [] };
  const response = await etcd.txn({
    compare: [compareAbsent(key)],
    success: [put(key, encodeJson(members)), put(keys.entry(group, 0), NOTHING), rangeOf({ key })],
    failure: [rangeOf({ key })],
  });
  return readBy(response, response.succeeded ? 2 : 0)[0]!;
}

/**
 * ET-11: deletes the log of a group that has ended. An empty membership record remains. It retires the
 * replicas that are still open, and prevents a late bootstrap from creating an empty log.
 */
export async function dissolve(etcd: Etcd, keys: Keys, group: number): Promise<void> {
  const nobody: MembersRecord = { format: FORMAT, voters: [], learners: [] };
  const deletions = keys.allButMembers(group).map(({ end, key }) => remove(key, end));
  await etcd.txn({ success: [put(keys.record(group, "members"), encodeJson(nobody)), ...deletions] });
}

/** @throws EtcdError `KHONSU_ETCD_LOG_MISSING` */
export async function findMembers(etcd: Etcd, keys: Keys, group: number): Promise<KeyValue> {
  const { kvs } = await etcd.range({ key: keys.record(group, "members") });
  if (kvs[0] !== undefined) return kvs[0];
  const why = "it was emptied, or `endpoints` or `prefix` are wrong, or the group is not bootstrapped yet";
  throw missing(`etcd has no log for group ${group} of this cluster: ${why}`);
}

function missing(message: string): EtcdError {
  return new EtcdError("KHONSU_ETCD_LOG_MISSING", message);
}

function read(record: KeyValue): MembersRecord {
  const members = decodeJson<MembersRecord>("members", record.value);
  if (members.format === FORMAT) return members;
  const message = `The log in etcd has format ${members.format}, and this version knows ${FORMAT}`;
  throw new EtcdError("KHONSU_LOG_DIVERGED", message);
}

function includes(replicas: readonly ReplicaIdentity[], { incarnation, node }: ReplicaIdentity): boolean {
  return replicas.some((each) => each.node === node && each.incarnation === incarnation);
}

function without(
  replicas: readonly ReplicaIdentity[],
  { incarnation, node }: ReplicaIdentity,
): ReplicaIdentity[] {
  return replicas.filter((each) => each.node !== node || each.incarnation !== incarnation);
}
