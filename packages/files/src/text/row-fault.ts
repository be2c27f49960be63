/** An error at a line of a text file. The reader adds the name of the file. */
export class RowFault extends Error {
  /** Counted from 1; 0 if the error has no line. */
  readonly line: number;

  constructor(line: number, message: string) {
    super(message);
    this.line = line;
  }
}
