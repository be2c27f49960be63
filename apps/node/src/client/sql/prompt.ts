/**
 * The prompt of `khonsu sql`. A statement may take several lines and ends with a semicolon. Ctrl-C stops the
 * statement that runs, or discards the one that is being typed. What was typed is kept for the next time.
 */
import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { createInterface } from "node:readline";
import { describeFailure } from "../../failure.ts";
import { homeFolder } from "../../start/home.ts";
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
  const file = join(homeFolder(), "sql-history");
  const lines = createInterface({
    input,
    output,
    history: readHistory(file),
    historySize: HISTORY_MAX,
    removeHistoryDuplicates: true,
  });
  lines.on("history", (history: readonly string[]) => writeHistory(file, history));
  let typed = "";
  let running: AbortController | undefined;
  // The input may end while a statement runs.
  let hasEnded = false;
  lines.once("close", () => {
    hasEnded = true;
  });
  const ask = () => {
    if (hasEnded) return;
    lines.setPrompt(typed !== "" ? "   ...> " : shell.isInTransaction ? "khonsu*> " : "khonsu> ");
    lines.prompt();
  };
  lines.on("SIGINT", () => {
    if (running !== undefined) return running.abort("Ctrl-C");
    typed = "";
    output.write("\n");
    ask();
  });
  const perform = async (work: (signal: AbortSignal) => Promise<void>) => {
    running = new AbortController();
    try {
      await work(running.signal);
    } catch (error) {
      output.write(`${describeFailure(error)}\n`);
    } finally {
      running = undefined;
    }
  };
  output.write("Statements end with a semicolon; .help shows more.\n");
  ask();
  for await (const line of lines) {
    const word = typed === "" ? line.trim() : "";
    if (word === ".exit" || word === "exit" || word === "quit") break;
    if (word === ".tables") await perform(() => shell.printTables());
    else if (/^\.describe\s/.test(word))
      await perform((signal) => shell.describe(word.replace(/^\S+|;$/g, ""), signal));
    else if (word.startsWith(".")) output.write(HELP);
    else {
      const { complete, rest } = shell.split(`${typed}${line}\n`);
      typed = rest === "" ? "" : `${rest}\n`;
      for (const statement of complete) await perform((signal) => shell.run(statement, undefined, signal));
    }
    ask();
  }
  lines.close();
}

function readHistory(file: string): string[] {
  try {
    return readFileSync(file, "utf8").split("\n").filter(Boolean);
  } catch {
    return [];
  }
}

/** Statements may hold what is nobody else's business. A history that cannot be written is no fault. */
function writeHistory(file: string, history: readonly string[]): void {
  try {
    mkdirSync(dirname(file), { recursive: true });
    writeFileSync(file, `${history.join("\n")}\n`, { mode: 0o600 });
  } catch {}
}
