/** Kinds of field that releases have exported from `@khonsu/cluster/wire`, and that no message uses now. */
import { type Field, required } from "./codec.ts";

/** @deprecated Use `WireWriter.presentDouble` and `WireReader.double`. */
export function double(number: number): Field<number> {
  return {
    numbers: [number],
    absent: 0,
    write: (writer, value) => {
      if (value !== 0) writer.presentDouble(number, value);
    },
    read: (reader) => reader.double(),
  };
}

/** @deprecated Use `WireWriter.presentDouble` and `WireReader.double`. */
export function presentDouble(number: number): Field<number> {
  return { ...required(double(number)), write: (writer, value) => writer.presentDouble(number, value) };
}

/** @deprecated Set `isOmitted` in the field. */
export function omitted<T>(field: Field<T | undefined>): Field<T | undefined> {
  return { ...field, isOmitted: true };
}
