/**
 * The suite's side of the process that runs the clients: it sends one request at a time and waits for the
 * response.
 */
import { Child } from "../child.ts";
import type { ClientOperation, FromClient, RanOperations, ToClient } from "./client-messages.ts";
import type { TestCluster } from "./test-cluster.ts";

const CHILD = "cluster/client-process.ts";

export class ClientFork {
  readonly #child = new Child<ToClient, FromClient>(CHILD);

  private constructor() {}

  /**
   * Connects to the cluster and writes the first `keys` keys, so that later reads find them.
   */
  static async open(
    { kind, addresses }: Pick<TestCluster, "kind" | "addresses">,
    keys: number,
  ): Promise<ClientFork> {
    const client = new ClientFork();
    await client.#child.call({ kind: "open", cluster: kind, addresses, keys });
    return client;
  }

  /** @param shards the shards whose keys are written or read; default: all */
  async run(
    operation: ClientOperation,
    count: number,
    inFlight: number,
    shards?: readonly number[],
  ): Promise<RanOperations> {
    const reply = await this.#child.call({ kind: "run", operation, count, inFlight, shards });
    if (reply.kind !== "ran") throw new Error(`Invariant: clients do not reply with ${reply.kind}`);
    return reply;
  }

  /** Starts writing `key` in a loop. Resolves after the first acknowledged write. */
  async probe(key: string): Promise<void> {
    await this.#child.call({ kind: "probe", key });
  }

  /**
   * The longest time between two acknowledgements around a failure, in milliseconds. Call it after the
   * failure; it ends the probe.
   */
  async gap(): Promise<number> {
    const reply = await this.#child.call({ kind: "gap" });
    return reply.kind === "gap" ? reply.milliseconds : Number.NaN;
  }

  /** The longest time between two acknowledgements since the probe began, in milliseconds. Ends the probe. */
  async longestPause(): Promise<number> {
    const reply = await this.#child.call({ kind: "longest" });
    return reply.kind === "gap" ? reply.milliseconds : Number.NaN;
  }

  close(): Promise<void> {
    return this.#child.end({ kind: "close" });
  }
}
