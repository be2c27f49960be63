/** Changes a cluster's members through any of its nodes, and waits until the change is complete. */
import { messageOf } from "@khonsu/core/errors";
import { CommandError } from "../../failure.ts";
import type { AdminCommand, AdminRefusal } from "../../node/http/admin-route.ts";
import { reach } from "../reach.ts";
import { fetchKnownCluster, type StatusConnection, type StatusResponse } from "./fetch-status.ts";
import { send } from "./send.ts";

/** The timeout for a change, in milliseconds. It is longer than a node's own attempts take. */
const CHANGE_MS = 15_000;
const POLL_MS = 250;

/** @throws CommandError with the code of the rejection; `KHONSU_UNAVAILABLE` if no address responds */
export async function changeMembers(connection: StatusConnection, command: AdminCommand): Promise<void> {
  const problems: string[] = [];
  let unable: CommandError | undefined;
  for (const address of await reach(connection.addresses, connection.timeoutMs)) {
    try {
      const request = { method: "POST", path: "/admin/directory", body: JSON.stringify(command) } as const;
      const { status, text } = await send(address, request, { ...connection, responseTimeoutMs: CHANGE_MS });
      if (status === 200) return;
      unable = refused(text, `${address} answered ${status}`);
      // A node that is starting or lagging cannot make the change, while another one can.
      if (status !== 503 && unable.code !== "KHONSU_NOT_FOUNDED") throw unable;
    } catch (error) {
      if (error instanceof CommandError) throw error;
      problems.push(`${address}: ${messageOf(error) || "no connection"}`);
    }
  }
  throw unable ?? new CommandError(`No node answers: ${problems.join("; ")}`, { code: "KHONSU_UNAVAILABLE" });
}

function refused(text: string, otherwise: string): CommandError {
  try {
    const { code, message } = JSON.parse(text) as Partial<AdminRefusal>;
    if (typeof code === "string" && typeof message === "string") return new CommandError(message, { code });
  } catch {
    // The response is not JSON, so it does not come from Khonsu.
  }
  return new CommandError(
    `${otherwise}, which is not a Khonsu response: check that the address belongs to a node`,
    {
      code: "KHONSU_UNAVAILABLE",
    },
  );
}

/**
 * Polls the cluster until `holds` returns true. Nodes that do not respond are retried.
 *
 * @returns the responses that satisfied `holds`
 * @throws CommandError `KHONSU_TIMEOUT` after `seconds`
 */
export async function waitFor(
  connection: StatusConnection,
  holds: (responses: readonly StatusResponse[]) => boolean,
  what: string,
  seconds: number,
): Promise<readonly StatusResponse[]> {
  const deadline = performance.now() + seconds * 1000;
  let last: unknown;
  do {
    try {
      const responses = await fetchKnownCluster(connection);
      if (holds(responses)) return responses;
    } catch (error) {
      last = error;
    }
    await new Promise((resolve) => setTimeout(resolve, POLL_MS));
  } while (performance.now() < deadline);
  throw new CommandError(`Not within ${seconds} s: ${what}. It may still come`, {
    code: "KHONSU_TIMEOUT",
    cause: last,
  });
}
