/**
 * `khonsu completion` prints a script with which a shell completes commands and options. On each tab press
 * the shell runs the hidden command `khonsu complete`. The library @bomb.sh/tab provides both. It supports
 * the common shells and reads the commands from commander.
 */
import { Argument, Command } from "commander";

const SHELLS = ["bash", "zsh", "fish", "powershell"];

/** The script for bash uses this function of the package bash-completion, which many machines do not have. */
const WITHOUT_BASH_COMPLETION = `if ! declare -F _get_comp_words_by_ref >/dev/null; then
  _get_comp_words_by_ref() {
    cur=\${COMP_WORDS[COMP_CWORD]} prev=\${COMP_WORDS[COMP_CWORD-1]} words=("\${COMP_WORDS[@]}") cword=$COMP_CWORD
  }
fi
`;

export function completionCommand(): Command {
  return new Command("completion")
    .description(
      "Prints a completion script for a shell. To load it in bash and zsh: source <(khonsu completion bash); in fish: khonsu completion fish | source. To keep it, add that line to the shell's startup file, such as ~/.bashrc.",
    )
    .addArgument(new Argument("<shell>", "name of the shell").choices(SHELLS))
    .action(async (shell: string, _, command: Command) => {
      const { script } = await import("@bomb.sh/tab");
      const name = command.parent!.name();
      if (shell === "bash") process.stdout.write(WITHOUT_BASH_COMPLETION);
      script(shell, name, name);
    });
}

/** Responds to a shell that runs `khonsu complete -- WORDS…`. */
export async function complete(program: Command, words: readonly string[]): Promise<void> {
  const { default: createTab } = await import("@bomb.sh/tab/commander");
  // A shell shows one line for each command, so the descriptions are shortened.
  for (const command of program.commands) describeShortly(command);
  // The library adds its own command that prints the scripts. It is not used here.
  const own = "completions";
  const tab = createTab(program, { completionCommandName: own });
  tab.commands.delete(own);
  tab.parse([...words]);
}

function describeShortly(command: Command): void {
  if (command.summary() !== "") command.description(command.summary());
  for (const below of command.commands) describeShortly(below);
}
