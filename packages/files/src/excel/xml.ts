/** Parses the XML parts of a workbook as streams, with saxes. */
import type { TextDecoder } from "node:util";
import { SaxesParser } from "saxes";
import type { ArchivedFile } from "../source/archive.ts";
import { decoderFor } from "../text/encoding.ts";

export type Attributes = Readonly<Record<string, string | undefined>>;

/** Element names come without their namespace prefix, since writers choose different ones. */
export interface XmlHandler {
  open(name: string, attributes: Attributes, parent: string | undefined): void;
  text?(text: string): void;
  close?(name: string): void;
  /** Whether the rest of the part is not needed. */
  readonly isDone?: boolean;
}

/** @throws Error if the part is not well-formed */
export async function parseXml(part: ArchivedFile, handler: XmlHandler): Promise<void> {
  const parser = new SaxesParser({ fileName: part.name, xmlns: false });
  const path: string[] = [];
  parser.on("opentag", ({ name, attributes }) => {
    const local = name.slice(name.indexOf(":") + 1);
    handler.open(local, attributes, path.at(-1));
    path.push(local);
  });
  parser.on("closetag", () => {
    const name = path.pop()!;
    handler.close?.(name);
  });
  parser.on("text", (text) => handler.text?.(text));
  parser.on("cdata", (text) => handler.text?.(text));
  let decoder: TextDecoder | undefined;
  for await (const bytes of part.read()) {
    decoder ??= decoderFor(bytes);
    parser.write(decoder.decode(bytes, { stream: true }));
    if (handler.isDone) return;
  }
  parser.close();
}

/** XML Schema has two spellings of each boolean. */
export function isTrue(value: string | undefined): boolean {
  return /^\s*(?:1|true)\s*$/i.test(value ?? "");
}
