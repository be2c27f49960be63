/**
 * The values of the setting `secret`, or of the file that `secretFile` names. The first is the secret that
 * this node proves to others. The rest are accepted from others while the secret is being replaced, and the
 * word `none` accepts nodes that have no secret yet.
 */

import type { ClusterSecret } from "@khonsu/transport-connect/internal";
import { readText } from "../../read-text.ts";
import { NodeError } from "./errors.ts";

export interface SecretSettings {
  readonly secret?: string | undefined;
  readonly secretFile?: string | undefined;
}

/** Represents nodes without a secret. */
const NONE = "none";
/** A secret that a person would choose could be guessed from a proof. */
const TEXT = /^[!-+\--~]{16,256}$/;

export const SECRET_FORM =
  "expected 16 to 256 ASCII characters without spaces and commas, such as the output of openssl rand -hex 32; or several, separated by commas; or none";

/** Whether `text` has the form of the setting. */
export function isSecret(text: string): boolean {
  const words = wordsOf(text);
  return words.length > 0 && words.every((word) => word === NONE || TEXT.test(word));
}

/** @returns undefined if this node has no secret and accepts nodes without one */
export function toSecret(text: string): ClusterSecret | undefined {
  const words = wordsOf(text);
  const texts = words.filter((word) => word !== NONE);
  return texts.length === 0 ? undefined : { texts, isOptional: texts.length < words.length };
}

/**
 * The configured cluster secret. The setting `secret` overrides the file.
 * @throws NodeError `KHONSU_CONFIG_INVALID` if the file cannot be used
 */
export async function readSecret({ secret, secretFile }: SecretSettings): Promise<ClusterSecret | undefined> {
  if (secret !== undefined) return toSecret(secret);
  if (secretFile === undefined) return undefined;
  const invalid = (why: string, cause?: unknown) =>
    new NodeError("KHONSU_CONFIG_INVALID", `Cannot use the secret of ${secretFile}: ${why}`, cause);
  const text = await readText(secretFile, invalid);
  if (text.trim() === "") throw invalid("the file is empty");
  if (!isSecret(text)) throw invalid(SECRET_FORM);
  return toSecret(text);
}

function wordsOf(text: string): string[] {
  return text.split(/[\s,]+/).filter((word) => word !== "");
}
