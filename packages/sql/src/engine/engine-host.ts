/**
 * The engine of a database with the tables that it has: started for the first statement, and again if it has
 * ended.
 */
import { totalmem } from "node:os";
import { PlanCache } from "../query/plan-cache.ts";
import { TableCache } from "../tables/table-cache.ts";
import { Engine } from "./engine.ts";

export interface EngineOptions {
  /**
   * The memory of the engine in bytes, for kept columns and for queries. Default: a quarter of the machine's
   * or the container's.
   */
  readonly memoryBytes?: number | undefined;
  /** Default: as many as the machine has processors. */
  readonly threads?: number | undefined;
}

export interface Running {
  readonly engine: Engine;
  readonly cache: TableCache;
  readonly plans: PlanCache;
}

/** The share of the engine's memory that kept columns may take. */
const KEPT_SHARE = 0.5;

/** Without a limit, the system reports 0 or more than the machine's memory. */
function memoryLimit(): number {
  return Math.min(process.constrainedMemory() || Number.POSITIVE_INFINITY, totalmem());
}

export class EngineHost {
  readonly #options: EngineOptions;
  #running: Promise<Running> | undefined;

  constructor(options: EngineOptions) {
    this.#options = options;
  }

  /** @throws SqlError `KHONSU_SQL_ENGINE_ABSENT`, `KHONSU_SQL_ENGINE_FAILED` */
  async get(): Promise<Running> {
    const current = this.#running;
    const running = current && (await current.catch(() => undefined));
    if (running !== undefined && !running.engine.hasEnded) return running;
    if (this.#running === current) this.#running = this.#start();
    return this.#running!;
  }

  async close(): Promise<void> {
    const running = await this.#running?.catch(() => undefined);
    running?.engine.close();
  }

  async #start(): Promise<Running> {
    const { memoryBytes = memoryLimit() / 4, threads } = this.#options;
    const engine = await Engine.start({ memoryBytes, threads });
    return { engine, plans: new PlanCache(engine), cache: new TableCache(engine, memoryBytes * KEPT_SHARE) };
  }
}
