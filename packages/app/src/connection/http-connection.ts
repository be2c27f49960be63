/** Carries each attempt of a call in an HTTP request of its own. Such calls have no order. */
import type { Attempt, Connection } from "../open-call.ts";
import { isReply, refusal } from "../reply.ts";

/** The request header that carries a call's id. */
export const CALL_ID_HEADER = "khonsu-call-id";

/** It may also be the response of a proxy. */
export interface HttpResponse {
  readonly status: number;
  readonly text: string;
}

/** Returns the function that a `Resender` connects with. */
export function overHttp(send: (attempt: Attempt) => Promise<HttpResponse>): () => Connection {
  const connection: Connection = {
    send(attempt, listener) {
      const unavailable = (what: string) => refusal("KHONSU_UNAVAILABLE", `${what} ${attempt.address}`);
      const onError = (cause: unknown) =>
        isRefused(cause)
          ? listener(unavailable("Cannot connect to"))
          : listener(unavailable("No reply from"), { cause });
      void send(attempt)
        .then((response) => replyIn(response, attempt))
        .then(listener, onError);
    },
    resume: (listener) => void Promise.resolve().then(listener),
  };
  return () => connection;
}

function replyIn({ status, text }: HttpResponse, attempt: Attempt): string {
  // A node without an app has no such route, and its listener refuses unknown hosts and origins.
  if (!isReply(text) && status === 404)
    return refusal("KHONSU_FUNCTION_UNKNOWN", `${attempt.address} runs no app`);
  if (!isReply(text) && status === 403) return refusal("KHONSU_PERMISSION_DENIED", text.slice(0, 500));
  if (!isReply(text))
    throw new Error(`${attempt.address} has not sent a reply of Khonsu: ${text.slice(0, 200)}`);
  // This throws if the reply is truncated.
  JSON.parse(text);
  return text;
}

/** Whether the request cannot have reached a node. */
function isRefused(error: unknown): boolean {
  const { code, cause } = (error ?? {}) as { code?: unknown; cause?: unknown };
  return code === "ECONNREFUSED" || code === "ENOTFOUND" || (cause !== undefined && isRefused(cause));
}
