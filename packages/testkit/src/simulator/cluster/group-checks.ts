// Checks every step of every replica of one group. It uses the checks of the Paxos simulation on disks and
// messages. It also compares the responses of a shard's state machines to each entry, and the hashes of their
// states.

import type { LogApplication } from "@khonsu/cluster";
import { type Applied, ShardStateMachine, stateHash } from "@khonsu/cluster/internal";
import { TIMESTAMP_MAX } from "@khonsu/core/isolation";
import type {
  Configuration,
  DecidedEntry,
  DurableRecord,
  Effect,
  Entry,
  Envelope,
  Recovered,
  Status,
} from "@khonsu/paxos";
import { ensure } from "../failure.ts";
import { AcceptorCheck } from "../paxos/checks/acceptor-check.ts";
import { ChosenLog } from "../paxos/checks/chosen-log.ts";
import { ReplicaCheck } from "../paxos/checks/replica-check.ts";

export class GroupChecks {
  readonly chosen: ChosenLog;
  readonly acceptors: AcceptorCheck;
  readonly #replicas: ReplicaCheck;
  readonly #responses: string[] = [];

  constructor(genesis: Configuration) {
    this.chosen = new ChosenLog(genesis, () => true);
    this.acceptors = new AcceptorCheck(this.chosen);
    this.#replicas = new ReplicaCheck(this.chosen, this.acceptors);
  }

  /**
   * Watches one run of a replica through its application.
   *
   * @param isRestoring called after each entry: whether the replica restarts from its own checkpoint.
   */
  watch(replica: number, application: LogApplication, isRestoring: () => boolean): ReplicaWatch {
    this.#replicas.started(replica);
    return new ReplicaWatch(replica, application, isRestoring, this);
  }

  /**
   * Checks that all replicas give the same response to an entry (TX-2), whatever they have purged and however
   * they reached their state.
   */
  responded(replica: number, slot: number, applied: Applied, machine: ShardStateMachine): void {
    const response = describeResponse(applied);
    const other = this.#responses[slot];
    ensure(
      other === undefined || other === response,
      "answer",
      () => `replica ${replica} responds to slot ${slot} with ${response}, another one with ${other}`,
    );
    this.#responses[slot] = response;
    ensure(machine.clock <= TIMESTAMP_MAX, "limit", () => `a shard's clock is at ${machine.clock} (TX-4)`);
  }

  delivered(replica: number, slot: number, applied: number, entry: DecidedEntry): void {
    this.#replicas.delivered(replica, slot, applied, entry);
  }

  applied(replica: number, slot: number, machine: ShardStateMachine): void {
    this.#replicas.applied(replica, slot, stateHash(machine));
  }

  durable(replica: number, header: DurableRecord, entry: Entry | undefined): void {
    this.acceptors.durable(replica, header, entry);
  }

  stepped(status: Status): void {
    this.#replicas.stepped(status);
  }
}

/**
 * A hash takes time in proportion to the data of a shard. So states are compared only at multiples of this
 * slot number, on all replicas.
 */
const COMPARE_EVERY = 32;

/** One run of one replica. It follows the entries that are applied, and the resulting state. */
export class ReplicaWatch implements LogApplication {
  readonly replica: number;
  readonly #application: LogApplication;
  readonly #isRestoring: () => boolean;
  readonly #checks: GroupChecks;
  /** The last slot that was delivered, and the last slot whose command the state machine has applied. */
  #delivered = 0;
  #applied = 0;
  /** The slot of the checkpoint that is about to be restored. */
  #restoresAt = 0;

  constructor(replica: number, application: LogApplication, isRestoring: () => boolean, checks: GroupChecks) {
    this.replica = replica;
    this.#application = application;
    this.#isRestoring = isRestoring;
    this.#checks = checks;
  }

  recovered({ checkpoint, preface }: Recovered): void {
    if (checkpoint !== undefined && preface !== undefined) this.#restoresAt = checkpoint.slot;
  }

  sent(envelope: Envelope): void {
    this.#checks.acceptors.sent(envelope);
  }

  effect(effect: Effect): void {
    if (effect.kind === "restore") this.#restoresAt = effect.checkpoint.slot;
    if (effect.kind !== "decided") return;
    effect.entries.forEach((entry, index) => {
      const slot = effect.first + index;
      this.#checks.delivered(this.replica, slot, this.#delivered, entry);
      this.#delivered = slot;
    });
  }

  apply(slot: number, command: Uint8Array): unknown {
    const application = this.#application;
    const response = application.apply(slot, command);
    this.#applied = slot;
    if (isShard(application)) {
      this.#checks.responded(this.replica, slot, response as Applied, application.machine);
      this.#compareState();
      if (this.#isRestoring()) application.restore(Buffer.concat([...application.save()]));
    }
    return response;
  }

  save(): Iterable<Uint8Array> {
    return this.#application.save();
  }

  restore(checkpointData: Uint8Array): void {
    this.#application.restore(checkpointData);
    this.restored();
  }

  /** Restores as a node does: in chunks, if the application accepts them. `restored` must be called next. */
  async restoreFrom(pieces: AsyncIterable<Uint8Array>): Promise<void> {
    const application = this.#application;
    if (application.restoreFrom !== undefined) {
      await application.restoreFrom(pieces);
    } else {
      const all: Uint8Array[] = [];
      for await (const piece of pieces) all.push(piece);
      application.restore(Buffer.concat(all));
    }
  }

  restored(): void {
    this.#applied = this.#delivered = this.#restoresAt;
    this.#compareState();
  }

  /** Compares states at equal slots, however the replicas reached them (hard case 29). */
  #compareState(): void {
    const application = this.#application;
    if (this.#applied % COMPARE_EVERY === 0 && isShard(application))
      this.#checks.applied(this.replica, this.#applied, application.machine);
  }
}

/** Whether the log belongs to a shard. The log of the directory does not. */
function isShard(
  application: LogApplication,
): application is LogApplication & { readonly machine: ShardStateMachine } {
  return "machine" in application && application.machine instanceof ShardStateMachine;
}

function describeResponse({ installed, status }: Applied): string {
  const installs = installed?.installs.map(({ key, value }) => [key, value?.hash, value?.chunkCount]);
  return JSON.stringify([status, installed?.timestamp, installs]);
}
