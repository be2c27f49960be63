/**
 * The module that the setting `plugin` names. It gives a node one `SingleNodeLog` for each group, all in one
 * LevelDB database. Nothing is replicated, so the cluster cannot have a second node.
 */
import { join } from "node:path";
import type { Consensus, LogApplication, ReplicaStart } from "@khonsu/cluster";
import type { CreateConsensus, GroupReport, NodeConsensus } from "@khonsu/node";
import { Level } from "level";
import { type LogDatabase, SingleNodeLog } from "./single-node-log.ts";

export const consensus: CreateConsensus = ({ config }) => new SingleNodeConsensus(config);

/** The settings that these logs need. */
interface Settings {
  readonly data: string;
  readonly bootstrap?: readonly unknown[] | undefined;
}

export class SingleNodeConsensus implements NodeConsensus {
  readonly name = "single-node-log";
  readonly needsMajority = false;
  readonly #config: Settings;
  readonly #logs = new Map<number, SingleNodeLog>();
  #database: LogDatabase | undefined;

  constructor(config: Settings) {
    // Each of several nodes would lead every group, and their logs would differ.
    if (config.bootstrap?.length !== 1) throw new Error("These logs need a cluster of exactly one node");
    this.#config = config;
  }

  /** LevelDB locks its folder, so a second process fails here. */
  async start(): Promise<void> {
    this.#database = new Level(join(this.#config.data, "logs"), {
      keyEncoding: "utf8",
      valueEncoding: "view",
    });
    await this.#database.open();
  }

  async open(group: number, application: LogApplication, { self, start }: ReplicaStart): Promise<Consensus> {
    const database = this.#database!;
    // A new log is empty too, so a key of its own tells it from one that was lost.
    const created = `${group}/created`;
    if (start.kind === "found") await database.put(created, new Uint8Array(), { sync: true });
    else if (!(await database.has(created)))
      throw Object.assign(new Error(`The log of group ${group} is missing`), {
        code: "KHONSU_IDENTITY_MISMATCH",
      });
    const log = await SingleNodeLog.open({ database, name: String(group), application, self: self.node });
    this.#logs.set(group, log);
    return log;
  }

  async drop(group: number): Promise<void> {
    await this.#logs.get(group)?.close();
    this.#logs.delete(group);
    await this.#database!.clear({ gte: `${group}/`, lt: `${group}0` });
  }

  report(group: number): GroupReport | undefined {
    const status = this.#logs.get(group)?.status();
    if (status === undefined) return undefined;
    const { applied, isLeader, leader } = status;
    return { role: isLeader ? "leader" : "fenced", applied, leader };
  }

  async close(): Promise<void> {
    await Promise.all(this.#logs.values().map((log) => log.close()));
    await this.#database?.close();
  }
}
