/**
 * The prompt of `khonsu sql`. A statement may take several lines and ends with a semicolon. Ctrl-C stops the
 * statement that runs, or discards the one that is being typed. What was typed is kept for the next time.
 */
import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { describeFailure } from "../../failure.ts";
import { homeFolder } from "../../home/home.ts";
import type { Shell } from "./shell.ts";

const HISTORY_MAX = 1000;
const HELP = `A statement ends with a semicolon. Also:
  .tables          the names of all tables
  .describe NAME   the columns and constraints of a table
  .help            this page
  .exit            ends, as Ctrl-D does
BEGIN, COMMIT and ROLLBACK make one transaction of several statements.
Ctrl-C stops a statement.
`;

/** What the prompt reads from and writes to. */
export interface PromptStreams {
  readonly input: NodeJS.ReadableStream;
  readonly output: NodeJS.WritableStream;
}

export async function runPrompt(
  shell: Shell,
  { input, output }: PromptStreams = { input: process.stdin, output: process.stderr },
): Promise<void> {
  const lines = createInterface({
    input,
    output,
    history: readHistory(),
    historySize: HISTORY_MAX,
    removeHistoryDuplicates: true,
  });
  let typed = "";
  // Pasted lines arrive before the loop below has run the earlier ones, so the history follows them
  // separately.
  let [received, cancelledUpTo, entered] = [0, 0, ""];
  let entry: string | undefined;
  lines.on("line", (line) => {
    received++;
    entered = entered === "" && line.trim().startsWith(".") ? "" : unfinished(shell, `${entered}${line}\n`);
  });
  // A statement of several lines becomes one entry, so that one key recalls it.
  lines.on("history", (history: string[]) => {
    const [line, before] = history;
    if (entered !== "" && before !== undefined && before === entry && canJoin(before, entered))
      history.splice(0, 2, `${before} ${line!.trim()}`);
    entry = history[0];
    writeHistory(history);
  });
  let running: AbortController | undefined;
  // The input may end while a statement runs.
  let hasEnded = false;
  lines.once("close", () => {
    hasEnded = true;
  });
  const showPrompt = () => {
    if (hasEnded) return;
    lines.setPrompt(typed !== "" ? "   ...> " : shell.isInTransaction ? "khonsu*> " : "khonsu> ");
    lines.prompt();
  };
  lines.on("SIGINT", () => {
    [cancelledUpTo, typed, entered] = [received, "", ""];
    if (running !== undefined) return running.abort("Ctrl-C");
    for (const name of ["e", "u"]) lines.write(null, { ctrl: true, name });
    output.write("^C\n");
    showPrompt();
  });
  /** @returns whether it was not cancelled */
  const perform = async (work: (signal: AbortSignal) => Promise<void>) => {
    running = new AbortController();
    const { signal } = running;
    try {
      await work(signal);
    } catch (error) {
      output.write(`${describeFailure(error)}\n`);
    } finally {
      running = undefined;
    }
    return !signal.aborted;
  };
  output.write("Statements end with a semicolon; .help shows more.\n");
  showPrompt();
  let count = 0;
  for await (const line of lines) {
    if (++count <= cancelledUpTo) continue;
    const word = typed === "" ? line.trim() : "";
    if (word === ".exit" || word === "exit" || word === "quit") break;
    if (/^\.tables;?$/.test(word)) await perform((signal) => shell.printTables(signal));
    else if (/^\.describe\s/.test(word))
      await perform((signal) => shell.describe(word.replace(/^\S+|;$/g, ""), signal));
    else if (word.startsWith(".")) output.write(HELP);
    else {
      const all = `${typed}${line}\n`;
      typed = unfinished(shell, all);
      for (const statement of shell.split(all).complete)
        if (!(await perform((signal) => shell.run(statement, undefined, signal)))) break;
    }
    showPrompt();
  }
  lines.close();
}

/**
 * The statement that the text leaves open. The blanks at its end stay, since they may be part of a string.
 */
function unfinished(shell: Shell, text: string): string {
  const { rest } = shell.split(text);
  return rest === "" ? "" : text.slice(text.lastIndexOf(rest));
}

/** Whether the line break after an entry means no more than a space. */
function canJoin(entry: string, statement: string): boolean {
  const isInQuotes = /['"]|\$\w*\$/.test(statement.replace(/'[^']*'|"[^"]*"/g, ""));
  return !isInQuotes && !entry.includes("--");
}

const historyFile = (): string => join(homeFolder(), "sql-history");

function readHistory(): string[] {
  try {
    return readFileSync(historyFile(), "utf8").split("\n").filter(Boolean);
  } catch {
    return [];
  }
}

/** Statements may hold what is nobody else's business. A history that cannot be written is no fault. */
function writeHistory(history: readonly string[]): void {
  try {
    mkdirSync(homeFolder(), { recursive: true, mode: 0o700 });
    writeFileSync(historyFile(), `${history.join("\n")}\n`, { mode: 0o600 });
  } catch {}
}
