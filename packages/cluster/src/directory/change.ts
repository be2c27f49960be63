/** The result of a command: a new state of the directory, or the reason for a refusal. */
import type { DirectoryRefusalCode } from "../errors.ts";
import type { DirectoryState } from "./state.ts";

export type Change = DirectoryState | Refused;

export class Refused {
  readonly code: DirectoryRefusalCode;
  readonly message: string;

  constructor(code: DirectoryRefusalCode, message: string) {
    this.code = code;
    this.message = message;
  }
}
