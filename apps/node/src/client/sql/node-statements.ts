/** Sends the statements of `khonsu sql` to a node, which runs them where the data is. */
import { once } from "node:events";
import { type ClientHttp2Session, connect } from "node:http2";
import type { RecordBatch } from "@khonsu/core/apache-arrow";
import { callAction } from "@khonsu/flight/internal";
import { CommandError } from "../../failure.ts";
import { decodeFrame, SQL_ACTION, type SqlFrame, type SqlRequest } from "../../flight/sql-frames.ts";
import type { Connection } from "../connection.ts";
import { reach } from "../reach.ts";

export type NodeResult =
  | { readonly batches: AsyncIterable<RecordBatch>; readonly changed?: undefined }
  | { readonly changed: number; readonly batches?: undefined };

/** The time limit for a node to answer a ping, in milliseconds. */
const RESPONSE_MS = 10_000;
/** The gRPC statuses with which a node refuses a call before it runs: denied, unknown and unauthenticated. */
const REFUSALS: readonly unknown[] = [7, 12, 16];

/**
 * Runs a statement as a transaction of its own.
 *
 * @returns undefined if no node has run it, so that the caller can.
 * @throws CommandError
 */
export async function runOnNode(
  connection: Connection,
  request: SqlRequest,
  signal: AbortSignal | undefined,
): Promise<NodeResult | undefined> {
  const session = await open(connection).catch(() => undefined);
  if (session === undefined) return undefined;
  return send(session, connection, request, signal).catch(unlessRefused);
}

/** A transaction that a node keeps for as long as its connection lasts. */
export class NodeTransaction {
  readonly #session: ClientHttp2Session;
  readonly #connection: Connection;

  private constructor(session: ClientHttp2Session, connection: Connection) {
    this.#session = session;
    this.#connection = connection;
  }

  /** @returns undefined if no node can run it, so that the caller can */
  static async begin(connection: Connection, isolation: string): Promise<NodeTransaction | undefined> {
    const session = await open(connection).catch(() => undefined);
    if (session === undefined) return undefined;
    try {
      await send(session, connection, { text: "", isolation, transaction: "begin" }, undefined);
      return new NodeTransaction(session, connection);
    } catch (error) {
      session.destroy();
      return unlessRefused(error);
    }
  }

  /** @throws CommandError */
  async run(request: SqlRequest, signal: AbortSignal | undefined): Promise<NodeResult> {
    if (this.#isLost) throw lostTransaction();
    return send(this.#session, this.#connection, { ...request, transaction: "continue" }, signal);
  }

  async commit(): Promise<void> {
    if (this.#isLost) throw lostTransaction();
    await send(this.#session, this.#connection, { text: "", transaction: "commit" }, undefined);
  }

  async rollback(): Promise<void> {
    const request = { text: "", transaction: "rollback" } as const;
    // The node also rolls back if the connection ends.
    await send(this.#session, this.#connection, request, undefined).catch(() => {});
  }

  get #isLost(): boolean {
    return this.#session.closed || this.#session.destroyed;
  }
}

function lostTransaction(cause?: Error): CommandError {
  const message =
    "The connection was lost, and the transaction was rolled back. Run it again after ROLLBACK.";
  return new CommandError(message, { code: "KHONSU_UNAVAILABLE", cause });
}

function unlessRefused(error: unknown): undefined {
  const { code } = error as { readonly code?: unknown };
  if (code === "KHONSU_SQL_ENGINE_ABSENT" || REFUSALS.includes(code)) return undefined;
  throw error;
}

async function send(
  session: ClientHttp2Session,
  connection: Connection,
  request: SqlRequest,
  signal: AbortSignal | undefined,
): Promise<NodeResult> {
  const frames = framesOf(session, connection, request, signal);
  const first = (await frames.next()).value!;
  if ("rows" in first) return { batches: batchesOf(first.rows, frames) };
  await frames.return();
  return first;
}

async function open({ addresses, tls, timeoutMs = RESPONSE_MS }: Connection): Promise<ClientHttp2Session> {
  const [address] = await reach(addresses);
  const session =
    tls === undefined
      ? connect(`http://${address}`)
      : connect(`https://${address}`, { ca: tls.ca, cert: tls.certificate, key: tls.key });
  // The stream of a call reports the errors of its session.
  session.on("error", () => {});
  try {
    await once(session, "remoteSettings", { signal: AbortSignal.timeout(Math.min(timeoutMs, 2000)) });
  } catch (error) {
    session.destroy();
    throw error;
  }
  // A statement may take any time, but its node has to stay alive.
  let hasResponded = true;
  const pings = setInterval(() => {
    if (session.destroyed) return;
    if (!hasResponded) return session.destroy(new Error("The node does not answer"));
    hasResponded = false;
    session.ping(() => {
      hasResponded = true;
    });
  }, timeoutMs);
  session.once("close", () => clearInterval(pings));
  return session;
}

type Result = Exclude<SqlFrame, { readonly failure: unknown }>;

async function* framesOf(
  session: ClientHttp2Session,
  { token }: Connection,
  request: SqlRequest,
  signal: AbortSignal | undefined,
): AsyncGenerator<Result, void, undefined> {
  try {
    const body = Buffer.from(JSON.stringify(request));
    for await (const bytes of callAction(session, { type: SQL_ACTION, body, token, signal })) {
      const frame = decodeFrame(bytes);
      if (!("failure" in frame)) yield frame;
      else throw Object.assign(new Error(frame.failure.message), frame.failure);
    }
  } catch (error) {
    throw explained(error as Error & { readonly code?: unknown }, request, signal);
  } finally {
    if (request.transaction !== "begin" && request.transaction !== "continue") session.destroy();
  }
}

function explained(
  error: Error & { readonly code?: unknown },
  { transaction }: SqlRequest,
  signal: AbortSignal | undefined,
): Error {
  const effect = transaction === "continue" ? "be part of the transaction" : "have been committed before";
  if (signal?.aborted)
    return new CommandError(`The statement was cancelled. A change may ${effect}.`, {
      code: "KHONSU_ABORTED",
    });
  const canRunHere = REFUSALS.includes(error.code) && (transaction === undefined || transaction === "begin");
  if (String(error.code).startsWith("KHONSU_") || canRunHere) return error;
  const [, code, message] = /(KHONSU_[A-Z_]+): (.*)/s.exec(error.message) ?? [];
  if (code !== undefined) return new CommandError(message!, { code });
  if (transaction === "begin" || transaction === "continue") return lostTransaction(error);
  const lost = "The connection was lost while the statement ran. A change may have been committed.";
  return new CommandError(lost, { code: "KHONSU_IN_DOUBT", cause: error });
}

async function* batchesOf(
  first: RecordBatch,
  rest: AsyncGenerator<Result, void>,
): AsyncGenerator<RecordBatch> {
  try {
    yield first;
    for await (const frame of rest) if ("rows" in frame) yield frame.rows;
  } finally {
    await rest.return();
  }
}
