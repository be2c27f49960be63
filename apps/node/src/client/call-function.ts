/** Calls a function of a cluster's app for the command line. Arguments and results stay JSON. */
import { CALL_ID_HEADER, isFunctionName, overHttp, Resender } from "@khonsu/app/internal";
import { systemRuntime } from "@khonsu/core";
import { messageOf } from "@khonsu/core/errors";
import { CommandError } from "../failure.ts";
import { ACTING_USER_HEADER } from "../node/http/http-routes.ts";
import type { Connection } from "./connection.ts";
import { reach } from "./reach.ts";
import { send } from "./status/send.ts";

const CALL_MS = 30_000;

/**
 * The headers for `--as` and `--claims`. The node checks their contents.
 * @throws CommandError
 */
export function actingHeaders(id: string | undefined, claims: string | undefined): Record<string, string> {
  if (id === undefined && claims === undefined) return {};
  const invalid = (why: string) => new CommandError(why, { code: "KHONSU_INVALID_OPTION" });
  if (id === undefined) throw invalid("--claims needs --as");
  try {
    const user = { id, claims: claims === undefined ? undefined : JSON.parse(claims) };
    return { [ACTING_USER_HEADER]: encodeURIComponent(JSON.stringify(user)) };
  } catch (error) {
    throw invalid(`--claims is not JSON: ${messageOf(error)}`);
  }
}

/**
 * @returns undefined if the function returns nothing
 * @throws CommandError with the code of the reply, also that of an `AppError`; CallError `KHONSU_IN_DOUBT`
 */
export async function callFunction(
  connection: Connection,
  name: string,
  args: string | undefined,
  furtherHeaders: Readonly<Record<string, string>>,
): Promise<string | undefined> {
  if (!isFunctionName(name))
    throw new CommandError(`There is no function ${JSON.stringify(name)}`, {
      code: "KHONSU_FUNCTION_UNKNOWN",
    });
  const addresses = await reach(connection.addresses, connection.timeoutMs);
  const { timeoutMs = CALL_MS } = connection;
  const connect = overHttp(({ address, id, timeoutMs: responseTimeoutMs }) => {
    const headers = { ...furtherHeaders, [CALL_ID_HEADER]: id };
    const request = { method: "POST", path: `/app/${name}`, body: args ?? "", headers } as const;
    return send(address, request, { ...connection, responseTimeoutMs });
  });
  const resender = new Resender(
    { addresses, timeoutMs, runtime: systemRuntime, wallClock: Date.now },
    connect,
  );
  const reply = await resender.call(name, args).reply;
  const { error, result } = JSON.parse(reply);
  if (error === undefined) return result?.$undefined === true ? undefined : JSON.stringify(result);
  const { code, data, message } = error;
  if (code.startsWith("KHONSU_")) throw new CommandError(message, { code });
  const parts = [
    message === code ? code : `${code}: ${message}`,
    data === undefined ? "" : JSON.stringify(data),
  ];
  throw new CommandError(parts.join(" ").trim());
}
