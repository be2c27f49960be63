/** One call of an action's `run`, under its timeout and the node's supervisor. It uses no transaction. */
import type { AppFunction } from "../definition.ts";
import { CallError, isAppError } from "../errors.ts";
import { validArguments } from "../execution/admission.ts";
import { thrownReply, withinLimit } from "../execution/call.ts";
import type { Environment } from "../execution/environment.ts";
import { StuckError } from "../execution/stuck-calls.ts";
import { type AppCode, inOwnJob } from "../execution/supervisor.ts";
import { errorReply, resultReply } from "../reply.ts";
import type { Job } from "./job-table.ts";

/** How long an action may still take after its runner has closed, in milliseconds. */
export const CLOSING_MS = 1000;

export interface AttemptEnd {
  /** The outcome for `finish`, if no attempt follows. */
  readonly reply: string;
  readonly error: unknown;
  /** Whether `run` has returned, or has thrown an `AppError`. */
  readonly isFinal: boolean;
}

/**
 * Never rejects. An attempt that ignores its signal continues, but no longer counts.
 *
 * @param mayBegin is asked just before `run` would be called. If it is not, the result is undefined.
 */
export function attemptAction(
  definition: AppFunction,
  { args: text, attempt, function: name, id, scheduledAt }: Job,
  closing: AbortSignal,
  environment: Environment,
  mayBegin: () => boolean,
): Promise<AttemptEnd | undefined> {
  const { runtime, stuck, supervisor } = environment;
  const { run, timeoutMs } = definition.action!;
  const identity = { name, id, job: { id, attempt }, user: undefined, onFailure: undefined };
  const controller = new AbortController();
  return new Promise((resolve) => {
    let isEnded = false;
    const end = (endOf: () => AttemptEnd | undefined): void => {
      if (isEnded) return;
      isEnded = true;
      cancelTimer();
      closing.removeEventListener("abort", onClosing);
      supervisor?.leave(code);
      resolve(endOf());
    };
    // Listeners of the signal are the app's code.
    const asApp = (task: () => void): void => {
      if (supervisor === undefined) task();
      else supervisor.nextTurn(() => inOwnJob(() => supervisor.enter(code, task)));
    };
    const abort = (error: CallError): void =>
      asApp(() => {
        controller.abort(error);
        supervisor?.leave(code);
      });
    const giveUp = (error: CallError): void => {
      end(() => ({ reply: errorReply(error), error, isFinal: false }));
      abort(error);
    };
    const onClosing = (): void => {
      const error = new CallError("KHONSU_IN_DOUBT", `${name} was aborted, because its app has closed`);
      cancelTimer();
      cancelTimer = runtime.schedule(CLOSING_MS, () => giveUp(error));
      abort(error);
    };
    const failure = (error: unknown, isFinal: boolean): AttemptEnd => {
      const isAbort = controller.signal.aborted && error === controller.signal.reason;
      const reply = isAbort ? errorReply(error as CallError) : thrownReply(identity, error, environment);
      return { reply, error, isFinal };
    };
    const success = (result: unknown): AttemptEnd => {
      try {
        return { reply: withinLimit(resultReply(result), environment), error: undefined, isFinal: true };
      } catch (error) {
        // Another attempt would have the same result.
        return failure(error, true);
      }
    };
    const execute = async (): Promise<void> => {
      if (!mayBegin()) return end(() => undefined);
      try {
        const args = await validArguments(name, definition, text ?? undefined, environment);
        const result = await run(
          { job: { id, attempt, dueAt: new Date(scheduledAt!) }, signal: controller.signal },
          args,
        );
        end(() => success(result));
      } catch (error) {
        end(() => failure(error, isAppError(error)));
      }
    };
    const code: AppCode = {
      name,
      job: identity.job,
      onStuck: (milliseconds, isCertain) => giveUp(stuck.add(identity, milliseconds, isCertain)),
    };
    let cancelTimer = runtime.schedule(timeoutMs, () =>
      giveUp(new CallError("KHONSU_TIMEOUT", `${name} did not finish within ${timeoutMs} ms`)),
    );
    if (closing.aborted) onClosing();
    else closing.addEventListener("abort", onClosing);
    if (stuck.has(identity)) giveUp(new StuckError(name));
    else asApp(() => void execute());
  });
}
