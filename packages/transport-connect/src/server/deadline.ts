/**
 * Enforces the deadline of a call while the server waits for its client. Connect aborts the handler's signal,
 * but keeps reading the request, so a silent client would hold its call open.
 */
import { Code, ConnectError } from "@connectrpc/connect";
import { parseTimeout as parseConnectTimeout } from "@connectrpc/connect/protocol-connect";
import { parseTimeout as parseGrpcTimeout } from "@connectrpc/connect/protocol-grpc";
import type { NodeRequest } from "./connection-info.ts";

/** The longest delay of Node's timers, in milliseconds. */
const TIMER_MS_MAX = 2 ** 31 - 1;

/** The timeout in the request's headers, in milliseconds; undefined if there is no usable one. */
export function timeoutOf({ headers }: NodeRequest): number | undefined {
  const [grpc, connect] = [headers["grpc-timeout"], headers["connect-timeout-ms"]];
  if (grpc === undefined && connect === undefined) return undefined;
  const { error, timeoutMs } =
    grpc === undefined
      ? parseConnectTimeout(String(connect), TIMER_MS_MAX)
      : parseGrpcTimeout(String(grpc), TIMER_MS_MAX);
  return error === undefined ? timeoutMs : undefined;
}

/**
 * The body of a request, which fails once the timeout has passed. A reader that stops early leaves the
 * request open, because Node would otherwise close the connection before the error is sent.
 */
export function bodyUntil(
  body: AsyncIterable<Uint8Array>,
  timeoutMs: number | undefined,
): AsyncIterable<Uint8Array> {
  const deadline = timeoutMs === undefined ? undefined : performance.now() + timeoutMs;
  return (async function* () {
    const chunks = body[Symbol.asyncIterator]();
    let isEnded = false;
    try {
      for (;;) {
        const { done, value } = await (deadline === undefined
          ? chunks.next()
          : before(deadline, chunks.next()));
        isEnded = done === true;
        if (isEnded) return;
        yield value;
      }
    } finally {
      if (!isEnded) discard(chunks).catch(() => {});
    }
  })();
}

function before<T>(deadline: number, work: Promise<T>): Promise<T> {
  return new Promise((resolve, reject) => {
    const expire = () =>
      reject(new ConnectError("the request did not arrive in time", Code.DeadlineExceeded));
    const timer = setTimeout(expire, Math.max(0, deadline - performance.now()));
    work.then(resolve, reject).finally(() => clearTimeout(timer));
  });
}

/** Many clients read the response only after they have sent the whole request. */
async function discard(chunks: AsyncIterator<Uint8Array>): Promise<void> {
  for (let isDone = false; !isDone;) isDone = (await chunks.next()).done === true;
}
