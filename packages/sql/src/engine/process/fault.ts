/** Converts the engine's errors to the form that is sent to the parent. */
import type { Fault } from "../protocol.ts";

/** The error for a type of the engine that has no counterpart in Arrow. */
export class TypeUnsupported extends Error {
  override readonly name = "TypeUnsupported";
}

export class EngineFault extends Error {
  readonly fault: Fault;

  constructor(fault: Fault) {
    super(fault.message);
    this.fault = fault;
  }
}

/** @param text the statement, to convert the engine's position from bytes to code units */
export function faultOf(error: unknown, text = ""): Fault {
  const fault = bytewise(error);
  const { position } = fault;
  if (position === undefined) return fault;
  return { ...fault, position: Buffer.from(text).subarray(0, position).toString().length };
}

function bytewise(error: unknown): Fault {
  if (error instanceof EngineFault) return error.fault;
  if (isAbsent(error))
    return {
      type: "Absent",
      message: "SQL needs a package that is not installed: npm install @duckdb/node-bindings",
    };
  if (error instanceof TypeUnsupported) return { type: "Unsupported", message: error.message };
  const message = error instanceof Error ? error.message : String(error);
  return structured(message) ?? plain(message);
}

/** Also true if the package is installed without its binary for this platform. */
function isAbsent(error: unknown): boolean {
  const isMissing = error instanceof Error && "code" in error && /MODULE_NOT_FOUND$/.test(String(error.code));
  return isMissing && error.message.includes("@duckdb/");
}

interface StructuredError {
  readonly exception_type: string;
  readonly exception_message: string;
  readonly position?: string;
}

/**
 * With the setting `errors_as_json` the engine reports the position. Syntax errors have a word before the
 * JSON.
 */
function structured(message: string): Fault | undefined {
  const start = message.indexOf('{"exception_type"');
  if (start < 0) return undefined;
  const { exception_type, exception_message, position } = JSON.parse(message.slice(start)) as StructuredError;
  return {
    type: exception_type,
    message: exception_message,
    position: position === undefined ? undefined : Number(position),
  };
}

/** `Binder Error: …`, with an excerpt of the statement after an empty line. */
function plain(message: string): Fault {
  const [, type, text] = /^([A-Z][A-Za-z -]*?) Error: (.*)$/s.exec(message) ?? [];
  // Adding rows to a table fails without a type.
  if (message.includes("could not allocate")) return { type: "Out of Memory", message: text ?? message };
  if (type === undefined || text === undefined) return { type: "Fault", message };
  return { type, message: text.split("\n\nLINE ")[0]! };
}
