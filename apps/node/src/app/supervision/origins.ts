/** Tells whose code a frame of a stack, or an error, belongs to. */
import { getCallSites } from "node:util";
import { isKhonsuError } from "@khonsu/core";

export interface Frame {
  readonly url: string;
  readonly line: number;
  readonly functionName: string;
}

/** "package": anything else that is not part of Node, such as a library that the app imports. */
export type Origin = "app" | "node" | "package" | "builtin";

/** `load-app.ts` adds it to the URLs of the app's own files. */
const APP_MARK = /\?load=\d+/;

/** The command is bundled into one directory, and `import.meta.url` names the source instead. */
export function ownDirectory(): string {
  return new URL(".", getCallSites(1)[0]!.scriptName).href;
}

export function originOf({ url }: Frame, directory: string): Origin {
  if (APP_MARK.test(url)) return "app";
  if (url.startsWith(directory)) return "node";
  return url.startsWith("node:") ? "builtin" : "package";
}

export function describeFrame({ functionName, line, url }: Frame): string {
  const location = `${url.replace(APP_MARK, "")}:${line}`;
  return functionName === "" ? location : `${functionName} (${location})`;
}

/** A handle throws the same object for these each time, so its stack does not show who has used it. */
const HANDLE_CODES: readonly unknown[] = [
  "KHONSU_TRANSACTION_CLOSED",
  "KHONSU_RETRY_OUTSIDE_TRANSACT",
  "KHONSU_TIMEOUT",
  "KHONSU_ABORTED",
];

/**
 * Whether an uncaught exception comes from the app. The error of a socket has no frame of its owner.
 * @param isInCallback whether the app has started the callback that threw; undefined if that is not known
 */
export function isErrorOfApp(error: unknown, isInCallback: boolean | undefined, directory: string): boolean {
  const stack = String((error as Error | undefined)?.stack);
  if (APP_MARK.test(stack)) return true;
  // The store's own timers may have been started by an operation of the app.
  return isInCallback !== false && (!stack.includes(directory) || isHandleError(error));
}

function isHandleError(error: unknown): boolean {
  return isKhonsuError(error) && HANDLE_CODES.includes(error.code);
}
