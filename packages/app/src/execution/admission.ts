/** AP-1: the checks that a call passes before its body runs. */
import type { MaybePromise } from "@khonsu/core";
import { messageOf } from "@khonsu/core/errors";
import type { StandardSchemaV1 } from "@standard-schema/spec";
import type { AppFunction, User } from "../definition.ts";
import { CallError } from "../errors.ts";
import { fromJson } from "../json.ts";
import type { Environment } from "./environment.ts";

/** The identity of a caller, which the server has established. */
export type Caller =
  | { readonly kind: "user"; readonly user: User }
  | { readonly kind: "anonymous" }
  /** A client that may access all data, such as one with a token from the node's token file. */
  | { readonly kind: "client"; readonly name: string; readonly isReadOnly: boolean };

const ISSUES_MAX = 20;

/** @throws CallError `KHONSU_UNAUTHENTICATED`, `KHONSU_PERMISSION_DENIED` */
export function checkAccess(name: string, { access, kind }: AppFunction, caller: Caller): void {
  const refuse = (why: string) => {
    const code = caller.kind === "anonymous" ? "KHONSU_UNAUTHENTICATED" : "KHONSU_PERMISSION_DENIED";
    return new CallError(code, `Cannot call ${name}: ${why}`);
  };
  if (kind === "action") throw refuse("it is an action, which only jobs.add starts");
  if (access === "user" && caller.kind !== "user") throw refuse("it needs the token of a user");
  if (access === "internal" && caller.kind !== "client") throw refuse("it is internal");
  if (kind === "mutation" && caller.kind === "client" && caller.isReadOnly)
    throw refuse("the token is read-only");
}

/**
 * @param text undefined if the call has no arguments
 * @throws CallError `KHONSU_INVALID_ARGUMENTS`; the error of the validator
 */
export function validArguments(
  name: string,
  { args: schema }: AppFunction,
  text: string | undefined,
  environment: Environment,
): MaybePromise<unknown> {
  let args: unknown;
  try {
    args = text === undefined ? undefined : fromJson(text);
  } catch (error) {
    throw invalid(name, `the arguments are not valid JSON (${messageOf(error).slice(0, 200)})`);
  }
  if (schema === undefined) {
    if (args !== undefined) throw invalid(name, "it takes no arguments");
    return undefined;
  }
  const validating = schema["~standard"].validate(args);
  return "then" in validating
    ? inTime(Promise.resolve(validating), environment).then((checked) => checkedValue(name, checked))
    : checkedValue(name, validating);
}

function invalid(name: string, why: string, data?: unknown): CallError {
  return new CallError("KHONSU_INVALID_ARGUMENTS", `Cannot call ${name}: ${why}`, data);
}

function checkedValue(name: string, checked: StandardSchemaV1.Result<unknown>): unknown {
  if (!checked.issues) return checked.value;
  const issues = checked.issues.slice(0, ISSUES_MAX).map(plainIssue);
  const texts = issues.map(({ path, message }) =>
    path.length > 0 ? `${path.join(".")}: ${message}` : message,
  );
  throw invalid(name, texts.join("; "), { issues });
}

/** A validator's own issues may also hold its input and schema. */
function plainIssue({ message, path = [] }: StandardSchemaV1.Issue) {
  const keys = Array.from(path, (segment) => (typeof segment === "object" ? segment.key : segment));
  return { path: keys.map((key) => (typeof key === "number" ? key : String(key))), message };
}

function inTime<T>(work: Promise<T>, { limits, runtime }: Environment): Promise<T> {
  return new Promise((resolve, reject) => {
    const cancel = runtime.schedule(limits.timeoutMs, () =>
      reject(new Error(`The validator did not finish within ${limits.timeoutMs} ms`)),
    );
    work.then(resolve, reject).finally(cancel);
  });
}
