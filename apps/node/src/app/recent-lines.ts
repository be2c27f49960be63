/** The last failures and `console` lines of a node's app, in memory, for the status page. */
import { format } from "node:util";
import type { AppCode } from "@khonsu/app/internal";
import { isError } from "@khonsu/core/errors";
import type { Logger } from "../node/logger.ts";

export interface AppLine {
  /** Milliseconds since 1970. */
  readonly at: number;
  /** "failure", or the method of `console`. */
  readonly level: string;
  readonly function: string | undefined;
  readonly user: string | undefined;
  /** The id that the caller has got for an error, or that of a job. */
  readonly id: string | undefined;
  readonly text: string;
}

export interface AppLogView {
  readonly lines: readonly AppLine[];
  /** Why the last deployment was refused, unless a later one serves. */
  readonly refusal: string | undefined;
}

/** The fields of an error in the node's log. */
interface FailureFields extends Partial<Pick<AppLine, "function" | "user" | "id">> {
  readonly job?: string;
  readonly attempt?: number;
  readonly at?: string;
  readonly err?: unknown;
}

/** Failures and other lines each have this many places, so that a talkative function hides no failure. */
const LINES_MAX = 1000;
const TEXT_LENGTH_MAX = 2000;
const CONSOLE_METHODS = ["debug", "log", "info", "warn", "error"] as const;

export class RecentLines {
  readonly #failures: AppLine[] = [];
  readonly #printed: AppLine[] = [];

  /** Newest first. */
  get lines(): AppLine[] {
    return [...this.#printed, ...this.#failures].sort((a, b) => a.at - b.at).reverse();
  }

  /** A logger that writes to `log`, and keeps its errors here. Each must have fields and a message. */
  keepingErrorsOf(log: Logger): Logger {
    const error = (fields: FailureFields, message: string): void => {
      const { at, attempt, err, function: name, job, id = job, user } = fields;
      const details = "err" in fields ? describe(err) : at;
      const what = attempt === undefined ? message : `${message} (job ${job}, attempt ${attempt})`;
      const text = details === undefined ? what : `${what}: ${details}`;
      add(this.#failures, { level: "failure", function: name, user, id, text });
      log.error(fields, message);
    };
    return Object.create(log, { error: { value: error } });
  }

  /** Keeps what this process prints from now on. The node itself prints nothing through `console`. */
  keepConsole(currentCode: () => AppCode | undefined): void {
    for (const level of CONSOLE_METHODS) {
      const print = console[level];
      console[level] = (...values: unknown[]): void => {
        print(...values);
        const { job, name, user } = currentCode() ?? {};
        add(this.#printed, {
          level,
          function: name || undefined,
          user,
          id: job?.id,
          text: format(...values),
        });
      };
    }
  }
}

function add(lines: AppLine[], line: Omit<AppLine, "at">): void {
  // A slice alone would keep the whole of a long text in memory.
  const text = Buffer.from(line.text.slice(0, TEXT_LENGTH_MAX)).toString();
  if (lines.push({ ...line, at: Date.now(), text }) > LINES_MAX) lines.shift();
}

/** The other properties of an error may hold the arguments of its call. */
function describe(error: unknown): string {
  try {
    return isError(error) ? String(error.stack ?? error.message) : String(error);
  } catch {
    return "an error that has no text";
  }
}
