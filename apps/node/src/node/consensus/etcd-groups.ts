/** A node's groups, with their logs in an external etcd. */

import type { OpenConsensus } from "@khonsu/cluster";
import { EtcdClient, type EtcdError, EtcdLogs, type EtcdTls } from "@khonsu/consensus-etcd";
import { systemRuntime } from "@khonsu/core";
import { readText } from "../../read-text.ts";
import { NodeError } from "../config/errors.ts";
import type { NodeConfig } from "../config/schema.ts";
import type { ConsensusContext, GroupReport, NodeConsensus } from "./node-consensus.ts";

type EtcdGroupsOptions = Pick<ConsensusContext, "config" | "log" | "onFenced">;

interface Opened {
  readonly etcd: EtcdClient;
  readonly logs: EtcdLogs;
}

export class EtcdGroups implements NodeConsensus {
  readonly name = "etcd";
  readonly isRemote = true;
  readonly needsMajority = false;
  readonly #options: EtcdGroupsOptions;
  readonly #fenced = new Map<number, EtcdError>();
  #opened: Opened | undefined = undefined;

  constructor(options: EtcdGroupsOptions) {
    this.#options = options;
  }

  async start(): Promise<void> {
    const { config } = this.#options;
    const { endpoints = [], historyMs, leaseSeconds, passwordFile, prefix, tls, user } = config.consensus;
    const etcd = new EtcdClient({
      endpoints,
      tls: tls && (await readTls(tls)),
      user,
      password: passwordFile && (await read(passwordFile, "passwordFile")).trimEnd(),
    });
    const { bytes, entries, retainEntries } = config.checkpoints;
    const logs = new EtcdLogs({
      etcd,
      runtime: systemRuntime,
      prefix,
      leaseSeconds,
      historyMs,
      limits: { checkpointCommands: entries, checkpointBytes: bytes, retainEntries },
      onStopped: (group, error) => this.#onStopped(group, error),
      onSpaceChange: () => this.#logSpace(),
    });
    this.#opened = { etcd, logs };
  }

  readonly open: OpenConsensus = (group, application, how) =>
    this.#opened!.logs.open(group, application, how);

  async drop(group: number, isEnded: boolean): Promise<void> {
    this.#fenced.delete(group);
    const logs = this.#opened?.logs;
    await (isEnded ? logs?.dissolve(group) : logs?.drop(group));
  }

  report(group: number): GroupReport | undefined {
    const log = this.#opened?.logs.get(group);
    if (log === undefined) return undefined;
    const { checkpoint, entry, fetching, inFlight, queued, role, stoppedBecause, trimmed } = log.report();
    const { isReplaying, leader } = log.status();
    return {
      role,
      applied: entry,
      trimmed,
      checkpoint,
      recovering: isReplaying === true || fetching !== undefined,
      queued,
      inFlight,
      fetching: fetching ?? null,
      fencedBecause: stoppedBecause ?? null,
      logStalled: this.#opened?.logs.failure?.code === "KHONSU_ETCD_UNREACHABLE",
      leader,
    };
  }

  get fenced(): ReadonlyMap<number, EtcdError> {
    return this.#fenced;
  }

  get problem(): string | undefined {
    return this.#opened?.logs.failure?.message;
  }

  get fullBecause(): string | undefined {
    const failure = this.#opened?.logs.failure;
    return failure?.code === "KHONSU_ETCD_NO_SPACE" ? failure.message : undefined;
  }

  get warnings(): readonly string[] {
    return this.#opened?.logs.warnings ?? [];
  }

  async close(): Promise<void> {
    await this.#opened?.logs.close();
    this.#opened?.etcd.close();
  }

  #logSpace(): void {
    const { log } = this.#options;
    const { fullBecause, warnings } = this;
    if (fullBecause !== undefined) log.error({ code: "KHONSU_ETCD_NO_SPACE" }, fullBecause);
    else if (warnings.length === 0) log.info({}, "etcd has room again");
    for (const warning of warnings) log.warn({}, warning);
  }

  #onStopped(group: number, error: EtcdError): void {
    // A replica that was removed from its group is dropped soon.
    if (error.code !== "KHONSU_REPLICA_RETIRED") this.#fenced.set(group, error);
    this.#options.onFenced(group, error);
  }
}

async function readTls({
  ca,
  certificate,
  key,
}: NonNullable<NodeConfig["consensus"]["tls"]>): Promise<EtcdTls> {
  return {
    ca: ca && (await read(ca, "tls.ca")),
    certificate: certificate && (await read(certificate, "tls.certificate")),
    key: key && (await read(key, "tls.key")),
  };
}

function read(path: string, setting: string): Promise<string> {
  const message = `Cannot read consensus.${setting}: ${path}`;
  return readText(path, (_, cause) => new NodeError("KHONSU_CONFIG_INVALID", message, cause));
}
