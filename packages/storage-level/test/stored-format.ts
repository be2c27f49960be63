/** Reads the format record of a store that is closed. */
import { type Format, formatIn } from "../src/format.ts";
import { FORMAT_KEY } from "../src/key-codec.ts";
import { openDatabase } from "../src/node/open-database.ts";

export async function storeFormatAt(location: string): Promise<Format | undefined> {
  const database = await openDatabase(location);
  try {
    return formatIn((await database.getMany([FORMAT_KEY]))[0]);
  } finally {
    await database.close();
  }
}
