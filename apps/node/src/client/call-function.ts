/** Calls a function of a cluster's app for the command line. Arguments and results stay JSON. */
import { CALL_ID_HEADER, isFunctionName, Resender } from "@khonsu/app/internal";
import { systemRuntime } from "@khonsu/core";
import { CommandError } from "../failure.ts";
import type { Connection } from "./connection.ts";
import { reach } from "./reach.ts";
import { send } from "./status/send.ts";

const CALL_MS = 30_000;

/**
 * @returns undefined if the function returns nothing
 * @throws CommandError with the code of the reply, also that of an `AppError`; CallError `KHONSU_IN_DOUBT`
 */
export async function callFunction(
  connection: Connection,
  name: string,
  args: string | undefined,
): Promise<string | undefined> {
  if (!isFunctionName(name))
    throw new CommandError(`There is no function ${JSON.stringify(name)}`, {
      code: "KHONSU_FUNCTION_UNKNOWN",
    });
  const addresses = await reach(connection.addresses, connection.timeoutMs);
  const { timeoutMs = CALL_MS } = connection;
  const resender = new Resender({ addresses, timeoutMs, runtime: systemRuntime, wallClock: Date.now });
  const reply = await resender.call(name, args, ({ address, id, timeoutMs: responseTimeoutMs }) => {
    const headers = { [CALL_ID_HEADER]: id };
    const request = { method: "POST", path: `/app/${name}`, body: args ?? "", headers } as const;
    return send(address, request, { ...connection, responseTimeoutMs });
  });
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
