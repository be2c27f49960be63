/** `khonsu call`: calls a function of the app that the nodes run. */
import { Command } from "commander";
import { type ConnectionFlags, withNodes } from "../flags/options.ts";

interface CallFlags extends ConnectionFlags {
  readonly as?: string;
  readonly claims?: string;
}

export function callCommand(): Command {
  const command = new Command("call")
    .description(
      "Calls a function of the app that the nodes run, and prints its result as JSON. After a failure the call is sent again, and is still applied at most once. With a user's token it calls as that user.",
    )
    .argument("<name>", "name of the function")
    .argument("[arguments]", "arguments as JSON; - reads them from standard input")
    .option("--as <user>", "call as the user with this id; needs a client's token that may write")
    .option("--claims <json>", "further claims of that user, as a JSON object")
    .action(call);
  return withNodes(command);
}

async function call(name: string, args: string | undefined, flags: CallFlags): Promise<void> {
  const [{ actingHeaders, callFunction }, { connectionOf }, { readInput }] = await Promise.all([
    import("../client/call-function.ts"),
    import("../client/connection.ts"),
    import("../read-text.ts"),
  ]);
  const headers = actingHeaders(flags.as, flags.claims);
  const json = args === "-" ? await readInput() : args;
  const result = await callFunction(await connectionOf(flags), name, json, headers);
  if (result !== undefined) process.stdout.write(`${result}\n`);
}
