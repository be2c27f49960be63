-- Two migrations of a choir's database, in the style of Prisma.

CREATE SCHEMA IF NOT EXISTS "public";

CREATE TABLE "Singer" (
    "id" SERIAL NOT NULL,
    "mail" TEXT NOT NULL,
    "parts" TEXT[] DEFAULT ARRAY[]::TEXT[],
    "dues" DECIMAL(65,30) NOT NULL DEFAULT 0,
    "joinedAt" TIMESTAMP(3) NOT NULL DEFAULT CURRENT_TIMESTAMP,
    "seenAt" TIMESTAMPTZ(6),

    CONSTRAINT "Singer_pkey" PRIMARY KEY ("id")
);

CREATE TABLE "Solo" (
    "id" UUID NOT NULL DEFAULT gen_random_uuid(),
    "notes" JSONB NOT NULL DEFAULT '{}',
    "bars" INTEGER NOT NULL DEFAULT 8,
    "singerId" INTEGER,

    CONSTRAINT "Solo_pkey" PRIMARY KEY ("id")
);

CREATE TABLE "_Covers" (
    "A" INTEGER NOT NULL,
    "B" UUID NOT NULL
);

CREATE UNIQUE INDEX "Singer_mail_key" ON "Singer"("mail");
CREATE INDEX "Solo_singerId_bars_idx" ON "Solo"("singerId", "bars" DESC);
CREATE UNIQUE INDEX "_Covers_AB_unique" ON "_Covers"("A", "B");

ALTER TABLE "Solo" ADD CONSTRAINT "Solo_singerId_fkey" FOREIGN KEY ("singerId") REFERENCES "Singer"("id") ON DELETE SET NULL ON UPDATE CASCADE;
ALTER TABLE "_Covers" ADD CONSTRAINT "_Covers_B_fkey" FOREIGN KEY ("B") REFERENCES "Solo"("id") ON DELETE CASCADE ON UPDATE CASCADE;

INSERT INTO "Singer" ("mail") VALUES ('alto@choir.test');
INSERT INTO "Solo" ("singerId") VALUES (1);
INSERT INTO "_Covers" SELECT 1, "id" FROM "Solo";

ALTER TABLE "Solo" DROP CONSTRAINT "Solo_singerId_fkey";

ALTER TABLE "Singer" DROP CONSTRAINT "Singer_pkey",
ALTER COLUMN "id" SET DATA TYPE BIGINT,
DROP COLUMN "seenAt",
ADD COLUMN     "seenAt" DATE,
ADD CONSTRAINT "Singer_pkey" PRIMARY KEY ("id");

CREATE SEQUENCE solo_bars_seq;
ALTER TABLE "Solo" ADD COLUMN     "turn" SERIAL NOT NULL,
ALTER COLUMN "bars" SET DEFAULT nextval('solo_bars_seq'),
ALTER COLUMN "notes" DROP NOT NULL,
ALTER COLUMN "notes" DROP DEFAULT,
ALTER COLUMN "singerId" SET DATA TYPE BIGINT;
ALTER SEQUENCE solo_bars_seq OWNED BY "Solo"."bars";

ALTER TABLE "_Covers" ADD CONSTRAINT "_Covers_AB_pkey" PRIMARY KEY ("A", "B");
DROP INDEX "public"."_Covers_AB_unique";

ALTER TABLE "public"."Solo" ADD CONSTRAINT "Solo_singerId_fkey" FOREIGN KEY ("singerId") REFERENCES "public"."Singer"("id") ON DELETE SET NULL ON UPDATE CASCADE;
ALTER INDEX "Singer_mail_key" RENAME TO "one_mail";
