/** Warns the user of misspelt environment variables before a command runs. */
import type { Command } from "commander";

/** The variables that the options of `command` and of its subcommands read. */
export function variablesOf(command: Command): string[] {
  const own = command.options.flatMap(({ envVar }) => (envVar === undefined ? [] : [envVar]));
  return [...own, ...command.commands.flatMap(variablesOf)];
}

/**
 * The settings of nodes take time to load, so they are loaded only if there is a variable that no option
 * reads.
 */
export async function warnOfMisspelt(program: Command): Promise<void> {
  const known = new Set([...variablesOf(program), "KHONSU_HOME"]);
  const others = Object.keys(process.env).filter((name) => name.startsWith("KHONSU_") && !known.has(name));
  if (others.length === 0) return;
  const { misspeltVariables } = await import("./node/config/misspelt.ts");
  for (const { variable, nearest } of misspeltVariables(process.env, known))
    process.stderr.write(`khonsu: ${variable} is not a setting: did you mean ${nearest}?\n`);
}
