/**
 * A database's engine and its caches. It starts with the first statement, and is restarted if it has exited.
 */
import { Engine } from "../engine/engine.ts";
import { engineBytes, processMemory, residentBytesMax } from "../engine/memory-budget.ts";
import { TableCache } from "../tables/table-cache.ts";
import { PlanCache } from "./plan-cache.ts";

export interface EngineOptions {
  /**
   * The memory of the engine in bytes, for cached columns and for queries. Default: a quarter of the
   * machine's or the container's. The engine gets less if this process does not leave that much free.
   */
  readonly memoryBytes?: number | undefined;
  /** Default: the number of processors. */
  readonly threads?: number | undefined;
}

export interface Running {
  readonly engine: Engine;
  readonly cache: TableCache;
}

/** The share of the engine's memory that cached columns may use. */
const CACHE_SHARE = 0.5;

const CHECK_MS = 500;
/**
 * An engine that started while memory was short is stopped after this many idle checks, if it could now have
 * more.
 */
const IDLE_CHECKS = 10;
const GROWTH_MIN = 1.5;

export class EngineHost {
  /** They outlast the engine, which most of their statements do not need. */
  readonly plans: PlanCache = new PlanCache(async () => (await this.get()).engine);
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
    await running?.engine.close();
  }

  async #start(): Promise<Running> {
    const { memoryBytes: wanted, threads } = this.#options;
    const memoryBytes = engineBytes(processMemory(), wanted);
    const engine = await Engine.start({ memoryBytes, threads });
    keepWithinBudget(engine, memoryBytes, wanted);
    return { engine, cache: new TableCache(engine, memoryBytes * CACHE_SHARE) };
  }
}

/** Adjusts the engine's limit to the memory that this process leaves free, until the engine exits. */
function keepWithinBudget(engine: Engine, memoryBytes: number, wanted: number | undefined): void {
  let sent: number | undefined;
  let [idleAt, idleChecks] = [engine.idleAt, 0];
  const check = () => {
    if (engine.hasEnded) return clearInterval(timer);
    const memory = processMemory();
    const bytesMax = residentBytesMax(memory, memoryBytes);
    if (bytesMax !== sent) engine.limitMemory(bytesMax);
    sent = bytesMax;
    idleChecks = idleAt !== undefined && idleAt === engine.idleAt ? idleChecks + 1 : 0;
    idleAt = engine.idleAt;
    if (idleChecks >= IDLE_CHECKS && engineBytes(memory, wanted) >= memoryBytes * GROWTH_MIN)
      void engine.close();
  };
  const timer = setInterval(check, CHECK_MS).unref();
  check();
}
