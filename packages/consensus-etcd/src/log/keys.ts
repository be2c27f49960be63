/**
 * The keys of a cluster in etcd. All begin with a prefix that names the cluster, so that two clusters never
 * share a key (ET-1).
 *
 * | key                      | value                                                 |
 * | ------------------------ | ----------------------------------------------------- |
 * | `log/GROUP/NUMBER`       | an entry (`log-entry.ts`); entry 0 is empty           |
 * | `group/GROUP/members`    | the replicas, as JSON                                 |
 * | `group/GROUP/leader`     | the leader, as JSON; attached to the leader's lease   |
 * | `group/GROUP/checkpoint` | which checkpoint is the newest, as JSON               |
 * | `image/GROUP/NAME/PIECE` | a piece of a checkpoint                               |
 * | `compacted`              | the revision up to which history was compacted last   |
 */
const encoder = new TextEncoder();
const decoder = new TextDecoder();
/** Enough digits for every safe integer, so that keys sort in numeric order. */
const DIGITS = 16;

/** The keys of a group that nodes watch, in addition to its log entries. */
export const RECORDS = ["members", "leader", "checkpoint"] as const;
export type GroupRecord = (typeof RECORDS)[number];

/** The meaning of a watched key. */
export type Named =
  | { readonly kind: "entry"; readonly group: number; readonly number: number }
  | { readonly kind: GroupRecord; readonly group: number };

export interface KeyRange {
  readonly key: Uint8Array;
  readonly end: Uint8Array;
}

export class Keys {
  readonly #prefix: string;

  /** @param prefix ends with a slash */
  constructor(prefix: string) {
    this.#prefix = prefix;
  }

  entry(group: number, number: number): Uint8Array {
    return this.#key(`log/${group}/${padded(number)}`);
  }

  /** The entries of a group from `number` onwards, optionally up to but excluding `before`. */
  entries(group: number, from: number, before?: number): KeyRange {
    const end = before === undefined ? this.#key(`log/${group}0`) : this.entry(group, before);
    return { key: this.entry(group, from), end };
  }

  record(group: number, record: GroupRecord): Uint8Array {
    return this.#key(`group/${group}/${record}`);
  }

  checkpointPiece(group: number, name: string, piece: number): Uint8Array {
    return this.#key(`image/${group}/${name}/${padded(piece)}`);
  }

  /** All checkpoints of a group except the one called `name`. */
  otherCheckpoints(group: number, name: string): readonly [KeyRange, KeyRange] {
    return [
      { key: this.#key(`image/${group}/`), end: this.#key(`image/${group}/${name}/`) },
      { key: this.#key(`image/${group}/${name}0`), end: this.#key(`image/${group}0`) },
    ];
  }

  /** All keys of a group except its membership record, which sorts after its other records. */
  allButMembers(group: number): readonly KeyRange[] {
    return [
      this.entries(group, 0),
      { key: this.#key(`image/${group}/`), end: this.#key(`image/${group}0`) },
      { key: this.#key(`group/${group}/`), end: this.record(group, "members") },
    ];
  }

  get compacted(): Uint8Array {
    return this.#key("compacted");
  }

  /** The entries of all groups. */
  get allEntries(): KeyRange {
    return { key: this.#key("log/"), end: this.#key("log0") };
  }

  /** The records of all groups. */
  get allRecords(): KeyRange {
    return { key: this.#key("group/"), end: this.#key("group0") };
  }

  /** Parses a key of `allEntries` or `allRecords`. */
  named(key: Uint8Array): Named | undefined {
    const [room, group, last] = decoder.decode(key).slice(this.#prefix.length).split("/");
    if (room === "log") return { kind: "entry", group: Number(group), number: Number(last) };
    const record = RECORDS.find((each) => each === last);
    return record === undefined ? undefined : { kind: record, group: Number(group) };
  }

  #key(name: string): Uint8Array {
    return encoder.encode(this.#prefix + name);
  }
}

/** The number at the end of an entry's key. */
export function numberIn(key: Uint8Array): number {
  return Number(decoder.decode(key.subarray(key.length - DIGITS)));
}

function padded(number: number): string {
  return String(number).padStart(DIGITS, "0");
}
