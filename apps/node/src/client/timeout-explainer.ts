/** Explains why a cluster did not respond in time: which of its nodes can be reached and which cannot. */
import { codeOf } from "@khonsu/core/errors";
import { printable } from "@khonsu/files/printable";
import { CommandError } from "../failure.ts";
import type { StatusConnection, StatusResponse } from "./status/fetch-status.ts";

/** The errors of a client that got no response, or none in time. */
const TIMEOUT_CODES: ReadonlySet<string> = new Set([
  "KHONSU_UNAVAILABLE",
  "KHONSU_PEER_TIMEOUT",
  "KHONSU_PEER_UNREACHABLE",
]);
/** The timeout for querying the nodes, in milliseconds. */
const REQUEST_TIMEOUT_MS = 700;
/** The maximum length of a problem that a node reports. It may name many shards. */
const LENGTH_MAX = 80;

export class TimeoutExplainer {
  readonly #connection: StatusConnection;
  readonly #timeoutMs: number;
  #addresses: () => readonly string[];
  #isTelling = false;

  constructor(connection: StatusConnection, timeoutMs: number) {
    this.#connection = connection;
    this.#timeoutMs = timeoutMs;
    this.#addresses = () => connection.addresses;
  }

  /** Uses these addresses from now on. The cluster itself has named all its nodes. */
  know(addresses: () => readonly string[]): void {
    this.#addresses = addresses;
  }

  /** @param isStaleRead whether the work is a stale read from the reachable nodes */
  async explain<R>(work: Promise<R>, isStaleRead = false): Promise<R> {
    try {
      return await work;
    } catch (error) {
      throw await this.#explained(error, isStaleRead);
    }
  }

  async *explainEach<T>(items: AsyncIterable<T>): AsyncGenerator<T, void, undefined> {
    try {
      yield* items;
    } catch (error) {
      throw await this.#explained(error);
    }
  }

  async #explained(error: unknown, isStaleRead = false): Promise<unknown> {
    const code = codeOf(error);
    const isUnknown = code === "KHONSU_IN_DOUBT";
    if (!isUnknown && !TIMEOUT_CODES.has(code ?? "")) return error;
    const what = isUnknown
      ? "Whether the commit took effect is not known yet"
      : `The cluster did not answer within ${this.#timeoutMs / 1000} s`;
    const next = isUnknown ? ". Read what you wrote before you write it again" : "";
    return new CommandError(`${what}: ${await this.#reachability(isStaleRead)}${next}`, {
      code: isUnknown ? code : "KHONSU_UNAVAILABLE",
    });
  }

  /** Prints once what the command is waiting for. A slow request to a ready node is merely a large one. */
  readonly onSlow = (): void => {
    if (this.#isTelling) return;
    this.#isTelling = true;
    void this.#queryNodes().then((responses) => {
      if (responses.some(({ status }) => status?.ready)) this.#isTelling = false;
      else {
        const limit = `at most ${this.#timeoutMs / 1000} s`;
        process.stderr.write(
          `khonsu: waiting for the cluster, ${limit}: ${printable(described(responses))}\n`,
        );
      }
    });
  };

  /** Describes which nodes can be reached, and what to do about the others. */
  async #reachability(isStaleRead: boolean): Promise<string> {
    const responses = await this.#queryNodes();
    if (responses.every(({ status }) => status !== undefined))
      return `${described(responses)}. Try again, or wait longer with --timeout`;
    const need = isStaleRead
      ? "each shard needs one of its replicas"
      : "each shard needs most of its replicas. Until then, get, scan, export and backup can read the available data with --consistency available";
    return `${described(responses)}. Start the nodes that are missing: ${need}`;
  }

  async #queryNodes(): Promise<readonly StatusResponse[]> {
    const { queryNodes } = await import("./status/fetch-status.ts");
    return queryNodes(this.#addresses(), { ...this.#connection, responseTimeoutMs: REQUEST_TIMEOUT_MS });
  }
}

function described(responses: readonly StatusResponse[]): string {
  const missing = responses.flatMap(({ address, status }) => (status === undefined ? [address] : []));
  const there = responses.flatMap(({ address, status }) => {
    if (status === undefined) return [];
    return [`${address} answers${status.ready ? "" : `, but ${short(status.problems.join("; "))}`}`];
  });
  return [...there, ...(missing.length === 0 ? [] : [`no answer from ${missing.join(", ")}`])].join("; ");
}

function short(text: string): string {
  return text.length <= LENGTH_MAX ? text : `${text.slice(0, LENGTH_MAX)}…`;
}
