/** Reads the options of proto/khonsu/codec.proto, and decides which shape each message has as an object. */
import {
  type DescEnum,
  type DescField,
  type DescMessage,
  type DescOneof,
  type FileRegistry,
  getOption,
  type Message,
  toJson,
} from "@bufbuild/protobuf";
import { isClientProtocol } from "./areas.ts";

export interface FieldOptions {
  readonly as?: "TEXT" | "KEY" | "BOUND" | "TIMESTAMP" | "COPY";
  readonly absent?: "UNDEFINED" | "OMITTED";
  readonly required?: boolean;
  readonly nonEmpty?: boolean;
  readonly ascending?: boolean;
  readonly ascendingBy?: string;
  readonly kind?: string;
  readonly property?: string;
  readonly large?: boolean;
  readonly foreign?: boolean;
}

export type Hook = "CHECKED" | "MAPPED" | "MANUAL";

/** The message that a field's codec reads. Undefined: the field is a scalar, or is read as its bytes. */
export function messageOf({ message, parent }: DescField): DescMessage | undefined {
  return isClientProtocol(parent.file) && message?.file !== parent.file ? undefined : message;
}

export class Schema {
  readonly #registry: FileRegistry;
  /** The fields that have each message as their type. */
  readonly #uses: ReadonlyMap<DescMessage | undefined, readonly DescField[]>;

  constructor(registry: FileRegistry) {
    this.#registry = registry;
    const fields = [...registry].flatMap((each) => (each.kind === "message" ? each.fields : []));
    this.#uses = Map.groupBy(fields, ({ message }) => message);
  }

  optionsOf(field: DescField): FieldOptions {
    const options = this.#option(field, "codec") as Message | undefined;
    return options === undefined
      ? {}
      : (toJson(this.#registry.getMessage(options.$typeName)!, options) as FieldOptions);
  }

  hookOf(message: DescMessage): Hook | undefined {
    const number = this.#option(message, "hook") as number | undefined;
    return number ? (this.#registry.getEnum("khonsu.Hook")!.value[number]!.name as Hook) : undefined;
  }

  /** The option `value_prefix` of an enum; empty if it has none. */
  prefixOf(descriptor: DescEnum): string {
    return (this.#option(descriptor, "value_prefix") as string | undefined) ?? "";
  }

  /** The value of an option. Undefined: no file of this run imports codec.proto. */
  #option(element: DescField | DescMessage | DescEnum, name: string): unknown {
    const extension = this.#registry.getExtension(`khonsu.${name}`);
    return extension && getOption(element as never, extension as never);
  }

  /** In the order of their numbers, in which they are written. */
  fieldsOf({ fields }: DescMessage | DescOneof): DescField[] {
    return fields.filter((field) => !this.optionsOf(field).foreign).sort((a, b) => a.number - b.number);
  }

  /** The `oneof` of a message that has nothing else. Such a message is a union of its cases. */
  unionOf({ members }: DescMessage): DescOneof | undefined {
    return members.length === 1 && members[0]!.kind === "oneof" ? members[0] : undefined;
  }

  /** The property that holds the value of a case. Undefined: the fields of its message are beside `kind`. */
  propertyOf(field: DescField): string | undefined {
    return this.optionsOf(field).property ?? (messageOf(field) === undefined ? field.localName : undefined);
  }

  /** The values of `kind` that select a case: those of its message, if that is a union itself. */
  kindsOf(field: DescField): string[] {
    const union = this.propertyOf(field) === undefined ? this.unionOf(field.message!) : undefined;
    if (union !== undefined) return this.fieldsOf(union).flatMap((each) => this.kindsOf(each));
    return [this.optionsOf(field).kind ?? field.localName];
  }

  /** The `kind` of a message that is only used as that case. Its codec sets it, which saves a copy. */
  ownKindOf(message: DescMessage): string | undefined {
    const kinds = (this.#uses.get(message) ?? []).flatMap((field) =>
      field.oneof !== undefined && this.propertyOf(field) === undefined ? this.kindsOf(field) : [undefined],
    );
    return new Set(kinds).size === 1 ? kinds[0] : undefined;
  }
}
