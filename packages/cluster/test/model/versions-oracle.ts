/**
 * Checks reads by their timestamps, at every isolation level. It rebuilds the versions of each key from the
 * commits alone, and compares them with what was read. Repeatable read and read committed have no other
 * check. Repeatable read must give one snapshot, with first committer wins. Read committed must give no
 * uncommitted or outdated reads, and lose no update.
 */
import { TIMESTAMP_MAX } from "@khonsu/core/isolation";
import { type Observation, Violation } from "./observation.ts";

interface WrittenVersion {
  readonly timestamp: number;
  readonly value: string;
  readonly by: Observation | undefined;
}

const FIRST: WrittenVersion = { timestamp: 0, value: "", by: undefined };

export class VersionsOracle {
  readonly #committed: readonly Observation[];

  constructor(observations: readonly Observation[]) {
    this.#committed = observations
      .filter(({ timestamp }) => timestamp !== undefined)
      .sort((a, b) => a.timestamp! - b.timestamp!);
  }

  check(): void {
    for (const seen of this.#committed) {
      if (seen.timestamp! > TIMESTAMP_MAX) throw new Violation(`T${seen.name} is above the hard limit`);
      if (seen.isolation === "read-committed") this.#checkReadCommitted(seen);
      else this.#checkSnapshot(seen);
      this.#checkSession(seen);
      if (seen.isolation === "repeatable-read" && !seen.isBlind) this.#checkFirstCommitterWins(seen);
    }
  }

  /**
   * The versions of a key in order. A put that appends on conflict may have replaced or appended; the reads
   * show which.
   */
  #versions(key: string): WrittenVersion[] {
    const versions = [FIRST];
    for (const seen of this.#committed) {
      const kind = seen.writes.get(key);
      if (kind === undefined || seen.ignored.includes(key)) continue;
      const { timestamp, value: before } = versions.at(-1)!;
      if (seen.timestamp === timestamp) throw new Violation(`two versions of ${key} at ${timestamp}`);
      const own = String(seen.name);
      const appended = before === "" ? own : `${before} ${own}`;
      const value = kind === "ensure" ? before : kind === "delete" ? "" : kind === "merge" ? appended : own;
      const isAppended = kind === "put or append" && this.#wasSeen(key, appended);
      versions.push({ timestamp: seen.timestamp!, value: isAppended ? appended : value, by: seen });
    }
    return versions;
  }

  /** Whether any transaction has read this value of the key, or a longer one. */
  #wasSeen(key: string, value: string): boolean {
    return this.#committed.some(({ reads }) =>
      reads.some((read) => read.key === key && (read.value === value || read.value.startsWith(`${value} `))),
    );
  }

  /**
   * A transaction reads at or above every timestamp that its session has seen; a read of the newest versions
   * is exempt.
   */
  #checkSession(seen: Observation): void {
    if (seen.kind === "single-shard reader") return;
    for (const before of this.#committed) {
      const isBefore =
        before.session === seen.session && before.told === "committed" && before.end < seen.begin;
      if (isBefore && before.timestamp! > seen.snapshot) {
        throw new Violation(`T${seen.name} reads at ${seen.snapshot}, below T${before.name} of its session`);
      }
    }
  }

  /** Everything is read as of the snapshot, and written above it. */
  #checkSnapshot(seen: Observation): void {
    if (seen.kind === "writer" && seen.timestamp! <= seen.snapshot) {
      throw new Violation(
        `T${seen.name} commits at ${seen.timestamp}, not above its snapshot ${seen.snapshot}`,
      );
    }
    for (const { key, value } of seen.reads) {
      const visible = this.#versions(key).findLast(({ timestamp }) => timestamp <= seen.snapshot)!;
      if (visible.value !== value) {
        throw new Violation(
          `T${seen.name} read [${value}] of ${key} at ${seen.snapshot}, where it was [${visible.value}]`,
        );
      }
    }
  }

  /**
   * No other transaction has written, between this one's snapshot and commit, a key that it writes without a
   * resolution.
   */
  #checkFirstCommitterWins(seen: Observation): void {
    for (const [key, kind] of seen.writes) {
      if (kind !== "put" && kind !== "delete" && kind !== "ensure") continue;
      const between = this.#versions(key).find(
        ({ timestamp }) => timestamp > seen.snapshot && timestamp < seen.timestamp!,
      );
      if (between !== undefined)
        throw new Violation(`T${seen.name} overwrites T${between.by?.name} on ${key}`);
    }
  }

  #checkReadCommitted(seen: Observation): void {
    for (const { key, value, step } of seen.reads) {
      const versions = this.#versions(key);
      const candidates = versions.filter((version) => version.value === value);
      if (candidates.length === 0)
        throw new Violation(`T${seen.name} read [${value}] of ${key}, which no transaction committed`);
      // A read sees every commit that was acknowledged before it was requested, or a later version.
      const acknowledged = versions.findLast(
        ({ by }) => by !== undefined && by.told === "committed" && by.end < step,
      );
      const newest = candidates.at(-1)!.timestamp;
      if (acknowledged !== undefined && newest < acknowledged.timestamp) {
        throw new Violation(
          `T${seen.name} read [${value}] of ${key} after T${acknowledged.by!.name} was acknowledged`,
        );
      }
      this.#checkLostUpdate(seen, key, versions, candidates);
    }
  }

  /** The version that it overwrote is the one that it had read. */
  #checkLostUpdate(
    seen: Observation,
    key: string,
    versions: readonly WrittenVersion[],
    candidates: readonly WrittenVersion[],
  ): void {
    const kind = seen.writes.get(key);
    const at = versions.findIndex(({ by }) => by === seen);
    if (at < 1 || (kind !== "put" && kind !== "delete" && kind !== "ensure")) return;
    if (!candidates.includes(versions[at - 1]!))
      throw new Violation(`T${seen.name} loses an update of ${key}`);
  }
}
