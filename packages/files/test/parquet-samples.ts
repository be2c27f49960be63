/** Small Parquet files of pyarrow 26 and DuckDB 2.0, compressed with zlib and encoded in base64. */
import { inflateSync } from "node:zlib";

const unpacked = (text: string): Buffer => inflateSync(Buffer.from(text, "base64"));

/** `t` has 2026-03-01 and, in a second row group, 9999-12-31. */
export const INT96_FAR = unpacked(
  "eNoLcAwyFGURlRCV8BFlEmUQYoCDtb2qDKIMokKiQjpAGQFRNlE2GaAwEwgzMjIxYNel8y+QgC5JHVMGCbbi5IzU3ERRoACbKpMEYwmDGFBCUkaNQUaUTdKUgU1AEigoyiDGJJYjlqNmo8ahqQO0kAGkgQFoLBODjSabpBrYXKAKJjUOsRwGnNpXMKqVENBfAtSvoVCQWFRYmlqim1xQoJtYVJRfrlCWWlScmZ+nYGSmZ6BnKCkD8swRIA4AhhsAU08oAQ==",
);
/** `t` has 2020-01-01. */
export const INT96_NEAR = unpacked(
  "eNo9j8EKgkAQhsdBFo8izLILe/DikqCSgZ26dO8gvYGIUGBpq9UL+KQ9SWOHBv7LNzP/P1MfzyX5pEidCAki+NdnSYCAIooy7oQkSBjGuMrzEMjXWQVKTO2luzXEQCSovBkkaqONBUNCVyBCzZCYyl729mCDNONAWBeAbREOqdD258sTaAPZwyYeG/d4dnPejmPeODe841fnputwj3f7YluU2qzHLKyaP/gC8FIcuw==",
);
/** `n` has 1111111 and 2222222, in a plain page with a checksum. */
export const CHECKSUMS = unpacked(
  "eNoLcAwyFGUQ1QHC3r2LGtllRFmAXDZRNhkGBgYmIGZhdP8iwAACfS8UwbQoi6SOKYMEW3FyRmpuoigTUECVSYIxj0GMRVJGUkaNAWiGpCobgyRQTBQoKBYnFqfG4SkDNJcBqNpGk01SjYEFaBBQgkWNQyyOQUOhILGosDS1RDe5oEA3sagov1yhLLWoODM/T8HITM9Az1BSBuSeKiAOADoYANRXHqI=",
);
/** `paid` has true and false, and is recorded as a dictionary. */
export const BOOL_CATEGORY = unpacked(
  "eNpVUUFLwzAY/VpC2EF2S2kgh15WELbppPMgevgyWy0i1l6GN0Mt6Q662jn7J/1RJm1AfCH5Xt738gJJgeWKAZuy6ZwRQyijAgB8M4nnMcLnawjpoWrqd8V8YDDzQ9Kq3RsEhAsuYhAM+IwCH2Vm9CAJkniSm4YZPlyfUh4DMYmmQeJJkAAX4QmW5dP2akwOf7wzizVaPOOIB8QepcYMUeNGD5qUiKklx8L4+8Eq7ZI5doeYI76g7PHR7rO/PCkbS+VwPv93lQu5l43ajtrGWaSrt4OqbTX7yvYdUu18qcu7gTBqVfd5rL8WVdsuVNft++i77g67/Ud0cbk8X664sM/86gEU5gd+AbK9Vo4=",
);
/** `c` has a0 to a69 and b0 to b69 in one row group, and is recorded with 8-bit indices. */
export const NARROW_DICTIONARY = unpacked(
  "eNpd1L9PE2Ecx/GnlbQMxKDmSC9pDAuNGkB6vwCDxqdogQgKXdTFyAcRJAoVFFw0DA4MDAwONXFg1Lg46oYxxsW4+yeof4Gbd8+7hujl8nyPu6fvC/BKZ22j6nV4B8X0nPZ2c545bkzeGDM/5NaqWwO3hm6N3Bq7NXHrsFtH3Dp6xH1qiFFlBIyQETFiRsIYZowwqARUAioBlYBKQCWgElAJqARUAiohlZBKSCWkElIJqYRUQiohlZBKRCWiElGJqERUIioRlYhKRCWiElOJqcRUYioxlZhKTCWmElOJqSRUEioJlYRKQiWhklBJqCRUklHPeHu59OzP/uHdXsErlNMH2cPdXK54Ynv79sVTpaM7z/VxeeTk3s6d2psbg63du59+PLmwv7d86czLq69frHxe+XDrXet+/e331fevVr/8+v3sYL852Z83af1bMT1d3fxXz5DI0ZKjJUdLjpYcLTlacrTkaMnRkvvlBS1BS9AStAQtQUvQErQELUFL0BK0BC1BS9AStAQtQUvQErQELUFL0BK0BC1BS9AStAQtQUvQErQELUFL0BK0BC1BS9AStAQtQUvQErQELUFL0BK0BC1BS9AStAQtQUvQErQELUFL0FJKq8Pvj02psLGwvPhg3ks1dPXlS7mFPjOdKehp5f2yX66Ystflx6bQ7afPvOx2T+tYelZ+Fiudp8fSbyTjOUnt0Z2OsZ79gl/wK6aVd6V0f77SmU7jl0tdttG4dv0cry19zZ3Njthmx5zluGLtlq0t2bq1S3Z8yd2r1ay9nF1szqb7t9zWWrbU21cT1k5Ze9PWtuxM9nP9sFerNeb+breT/7yqfTkxk11NZe+z7j1uupvjbi5l3anDz/zdN9euuuO8KfU259cfPl58NLDQbA7Mr6+vbfVuLq5v3Ftb7Q2SwaHBql/O/rpPc8bMpl/ofwAhXu3A",
);
/** `term` has 14 months, 3 days and 1.5 seconds. */
export const INTERVAL = unpacked(
  "eNolj8FqwkAQhodtFQ9NbrPswhxyMajE4JYWbQ+CxUtvwRcIibvi4iaBWHPoo/VZfJgOePhh5uef72eK3cEgoELKUPAwxjHASxYDwBPrPgJAobN3UJG9HS+2Lq/Hs2sqFIAxn4F6/nF9M12AFJo0pUAYawT98FFIIT/lNp18E9OZxVA2RDqRW9Ck6EHNfcvxoQplHbquKU8+8K6ituubKvhfZ5eDATXbc3r/lQyuv/quTYbXfJWbZFbffLDJxq43xry5j9VcE3HRH6vgB/8BilAwgA==",
);
/** `id` is a UUID, `doc` is JSON and `ids` is a list of UUIDs. No Arrow schema is recorded. */
export const UUID_AND_JSON = unpacked(
  "eNoLcAwyFGUQVRBV0RFlAjLYRNkYGARsGASVjF1C08o7Zq7afebuu/9AGT5RISQl7BLMDAwM0YaxQAELUQskGRkRJqAMEwMrmwMThjFMkjmmDBK8KaXJ2SlJ8cXJGam5iUBNQMMVRBkkmDJTct4ANYvyqDJIMKfkJ6uq+ZwB8oFamDNTioF2sDGYskiw5GQWl4gyQXQxSbCn5qTmpuaVgLWKMUnKSNqoMciI8kmKMkiCjBRlEmMScxJzU+OwkRBAdxGmiBiDBhGqBAUZJGWAXmYQBfkWZB8P2D6Qq8EWGoiZqPnZSDADgwhMAI2FszE1gx1rAfIk2HMwL4FNihKLUmtipJnbxc4wijGpcYhdYWTQ0HABRoyLk0JZalFxZn6eQpmRnoGeoYJGUmlmToqCRYq5haGhSaqlgaakjQwwpsGI4SojA0MAMBkBAPD9koc=",
);
