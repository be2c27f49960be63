-- Two migrations of a nursery's database, in the style of Drizzle.

CREATE TABLE "pots" (
	"id" integer PRIMARY KEY GENERATED ALWAYS AS IDENTITY (sequence name "pots_id_seq" INCREMENT BY 1 MINVALUE 1 MAXVALUE 2147483647 START WITH 100 CACHE 1),
	"plant" integer NOT NULL,
	"litres" integer DEFAULT 1,
	"filled" timestamp (3) with time zone DEFAULT now() NOT NULL,
	CONSTRAINT "fits" CHECK ("pots"."litres" between 1 and 20)
);
--> statement-breakpoint
CREATE TABLE "plants" (
	"id" serial PRIMARY KEY NOT NULL,
	"name" varchar(80) NOT NULL,
	"care" jsonb DEFAULT '{"sun":true}'::jsonb,
	"watered" time(3),
	CONSTRAINT "plants_name_unique" UNIQUE("name")
);
--> statement-breakpoint
CREATE TABLE "beds" (
	"row" integer NOT NULL,
	"place" integer NOT NULL,
	CONSTRAINT "beds_row_pk" PRIMARY KEY("row")
);
--> statement-breakpoint
CREATE TABLE "labels" (
	"row" integer
);
--> statement-breakpoint
DO $$ BEGIN
 ALTER TABLE "pots" ADD CONSTRAINT "pots_plant_plants_id_fk" FOREIGN KEY ("plant") REFERENCES "public"."plants"("id") ON DELETE no action ON UPDATE no action;
EXCEPTION
 WHEN duplicate_object THEN null;
END $$;
--> statement-breakpoint
ALTER TABLE "labels" ADD CONSTRAINT "labels_row_beds_row_fk" FOREIGN KEY ("row") REFERENCES "public"."beds"("row") ON DELETE cascade ON UPDATE no action;--> statement-breakpoint
CREATE INDEX "by_plant" ON "pots" USING btree ("plant","filled" DESC NULLS LAST);

ALTER TABLE "labels" DISABLE ROW LEVEL SECURITY;--> statement-breakpoint
DROP TABLE "labels" CASCADE;--> statement-breakpoint
ALTER TABLE "pots" DROP CONSTRAINT "fits";--> statement-breakpoint
ALTER TABLE "beds" DROP CONSTRAINT "beds_row_pk";--> statement-breakpoint
ALTER TABLE "pots" ALTER COLUMN "litres" SET DATA TYPE bigint;--> statement-breakpoint
ALTER TABLE "pots" ALTER COLUMN "litres" SET DEFAULT 2;--> statement-breakpoint
ALTER TABLE "pots" ALTER COLUMN "litres" SET NOT NULL;--> statement-breakpoint
ALTER TABLE "beds" ADD CONSTRAINT "beds_row_place_pk" PRIMARY KEY("row","place");--> statement-breakpoint
ALTER TABLE "pots" ADD CONSTRAINT "fits" CHECK ("pots"."litres" > 1 AND "pots"."litres" <= 50);
DO $$ BEGIN
 ALTER TABLE "pots" ADD CONSTRAINT "pots_plant_plants_id_fk" FOREIGN KEY ("plant") REFERENCES "public"."plants"("id") ON DELETE no action ON UPDATE no action;
EXCEPTION
 WHEN duplicate_object THEN null;
END $$;
