/** `khonsu help`: prints the help of a command or of a subcommand such as `members add`. */
import { Command } from "commander";

export function helpCommand(): Command {
  return new Command("help")
    .description("Shows the help of a command, or the list of commands.")
    .argument("[command...]", "name of a command, such as members add")
    .action((words: readonly string[], _, command: Command) => {
      const program = command.parent!;
      let page: Command = program;
      for (const word of words) {
        const below = page.commands.find((each) => each.name() === word);
        if (below === undefined) return program.error(`error: there is no command '${words.join(" ")}'`);
        page = below;
      }
      page.outputHelp();
    });
}
