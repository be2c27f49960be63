/** The options of the commands that support stale reads from the reachable nodes. */
import { type Command, InvalidArgumentError, Option } from "commander";

export interface ConsistencyFlags {
  readonly consistency?: "strict" | "available";
  /** In milliseconds. */
  readonly maxAge?: number;
}

export function withConsistency(command: Command): Command {
  return command
    .addOption(
      new Option(
        "--consistency <kind>",
        "available reads from the reachable replicas, even without a majority, and prints the age of the data",
      ).choices(["strict", "available"]),
    )
    .addOption(
      new Option("--max-age <seconds>", "with --consistency available: fails if the data may be older")
        .argParser(milliseconds)
        .implies({ consistency: "available" }),
    );
}

function milliseconds(text: string): number {
  const seconds = /^\d+(\.\d+)?$/.test(text) ? Number(text) : Number.NaN;
  if (Number.isNaN(seconds)) throw new InvalidArgumentError("Expected a number of seconds.");
  return seconds * 1000;
}
