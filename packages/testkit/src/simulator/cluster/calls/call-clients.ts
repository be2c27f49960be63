// Clients that call the functions of an app, and send each call again until it has a final reply. Their
// history must be strictly serializable. A call that was acknowledged is applied exactly once, one in doubt
// at most once, and any other never (AP-2, AP-7, AP-10).

import { errorCodeOf, Resender } from "@khonsu/app/internal";
import type { MicroOp, Operation } from "../../../history/index.ts";
import { ensure, SimulationFailure } from "../../failure.ts";
import { Prng } from "../../prng.ts";
import { checkModel } from "../histories.ts";
import type { TestCluster } from "../test-cluster.ts";
import { AppNodes } from "./app-nodes.ts";
import { type Arguments, type Result, SHOPS, STYLES } from "./list-app.ts";

const NODES = [1, 2, 3];
const CLIENTS = 6;
const KEYS = SHOPS.flatMap((shop) => [`${shop}/a`, `${shop}/b`]);
const caller = { kind: "anonymous" } as const;

export class CallClients {
  readonly counts = { "calls ok": 0, "calls fail": 0, "calls unknown": 0, "calls resent": 0 };
  readonly #cluster: TestCluster;
  readonly #prng: Prng;
  readonly #nodes: AppNodes;
  readonly #history: Operation[] = [];
  /** Increases with every invocation and completion, and makes each element and process unique. */
  #stamp = 0;

  constructor(cluster: TestCluster, seed: number) {
    this.#cluster = cluster;
    this.#prng = new Prng(seed).split("calls");
    this.#nodes = new AppNodes(cluster, this.#prng.split("nodes"));
  }

  /** Called before the faults begin. */
  async load(): Promise<void> {
    while (!NODES.map((node) => this.#nodes.serves(node)).every(Boolean))
      await this.#cluster.runtime.sleep(20);
  }

  async run(milliseconds: number): Promise<void> {
    const { runtime } = this.#cluster;
    const end = runtime.now() + milliseconds;
    const client = async () => {
      // A client that gives up early reports what it knows of its last attempts.
      const resender = this.#resender(this.#prng.pick([300, 5000]));
      while (runtime.now() < end) {
        // Calls that begin together share a batch, and a chunk of outcomes.
        const calls = Array.from({ length: this.#prng.integer(1, 4) }, () =>
          this.#call(resender, this.#draw()),
        );
        await Promise.race([Promise.all(calls), runtime.sleep(300)]);
        open.push(...calls);
        await runtime.sleep(this.#prng.exponential(60));
      }
    };
    const open: Promise<unknown>[] = [];
    await Promise.all(Array.from({ length: CLIENTS }, client));
    await Promise.all(open);
  }

  /** Called after the faults are healed. */
  async check(): Promise<void> {
    this.#nodes.faultRate = 0;
    const steps = KEYS.map((key): MicroOp => ["r", key]);
    const reading = this.#call(this.#resender(30_000), { shop: SHOPS[0], steps, style: "plain" });
    const last = await this.#cluster.runtime.settle(reading);
    if (last.outcome !== "ok") throw new SimulationFailure("liveness", "final-read", "no query is served");
    const applied = last.ops.flatMap((op) => op[2] as number[]);
    for (const { ops, outcome } of this.#history) {
      for (const [kind, , element] of ops) {
        const count = applied.filter((each) => each === element).length;
        const isRight = outcome === "unknown" ? count <= 1 : count === Number(outcome === "ok");
        const problem = () =>
          `the call that appends ${element} is "${outcome}", and was applied ${count} times`;
        ensure(kind !== "append" || isRight, "exactly-once", problem);
      }
    }
    checkModel(this.#history, "strict-serializable");
  }

  #resender(timeoutMs: number): Resender {
    const addresses = this.#prng.shuffled(NODES).map(String);
    const wallClock = () => this.#nodes.wallClock();
    return new Resender({ addresses, timeoutMs, runtime: this.#cluster.runtime, wallClock });
  }

  #draw(): Arguments {
    const prng = this.#prng;
    const shop = prng.pick(SHOPS);
    const steps = Array.from({ length: prng.integer(1, 3) }, (): MicroOp => {
      const key = prng.pick(prng.chance(0.8) ? KEYS.filter((each) => each.startsWith(shop)) : KEYS);
      return prng.chance(0.6) ? ["append", key, ++this.#stamp] : ["r", key];
    });
    return { shop, steps, style: prng.chance(0.6) ? "plain" : prng.pick(STYLES) };
  }

  async #call(resender: Resender, args: Arguments): Promise<Operation> {
    const { runtime, trace } = this.#cluster;
    const name = args.steps.some(([kind]) => kind === "append") ? "change" : "read";
    const invoke = ++this.#stamp;
    let confirm: (() => void) | undefined;
    const reply = await resender
      .call(name, JSON.stringify(args), ({ address, args, id: drawn }) => {
        // The random part of an id does not come from the seed.
        const request = {
          name,
          args,
          caller,
          id: `${drawn.split("-")[0]}-${String(invoke).padStart(16, "0")}`,
        };
        if (confirm !== undefined) this.counts["calls resent"]++;
        confirm = () => this.#nodes.confirm(Number(address), request);
        return this.#nodes.call(Number(address), request);
      })
      .catch((error) => {
        if (error.code !== "KHONSU_IN_DOUBT") throw error;
      });
    const outcome = reply === undefined ? "unknown" : errorCodeOf(reply) === undefined ? "ok" : "fail";
    if (outcome === "ok") confirm!();
    const ops = outcome === "ok" ? (JSON.parse(reply!).result as Result).ops : args.steps;
    const done: Operation = { process: invoke, invoke, complete: ++this.#stamp, outcome, ops };
    this.#history.push(done);
    this.counts[`calls ${outcome}`]++;
    trace.add(
      runtime.scheduler.nowUs,
      undefined,
      () => `call ${JSON.stringify(args)}: ${reply?.slice(0, 300)}`,
    );
    return done;
  }
}
