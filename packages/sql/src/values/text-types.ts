/** UUID and JSON values, which are stored as text. */

/** The stored form of a UUID, whose order as text is that of the engine. Undefined if the text is no UUID. */
export function canonicalUuid(text: string): string | undefined {
  const digits = /^[\da-f]{32}$|^[\da-f]{8}(-[\da-f]{4}){3}-[\da-f]{12}$/i.test(text);
  return digits ? uuidOfDigits(text.replaceAll("-", "").toLowerCase()) : undefined;
}

/** @param digits 32 hexadecimal digits */
export function uuidOfDigits(digits: string): string {
  return digits.replace(/^(.{8})(.{4})(.{4})(.{4})/, "$1-$2-$3-$4-");
}

export function isJson(text: string): boolean {
  try {
    JSON.parse(text);
    return true;
  } catch {
    return false;
  }
}
