-- A bike shop's database, with the features that real schemas have. SCALE is replaced by a number of rows.
CREATE TYPE tier AS ENUM ('free', 'pro', 'Pro+');
CREATE DOMAIN model_year AS integer CHECK (VALUE BETWEEN 1901 AND 2155);
CREATE SEQUENCE visit_ids; -- owned by no column

CREATE TABLE countries (code char(2) PRIMARY KEY, name varchar(60) NOT NULL);
CREATE TABLE customers (
  id serial PRIMARY KEY, email varchar(100) NOT NULL UNIQUE, name text, tier tier DEFAULT 'free', quota int DEFAULT 100,
  active boolean DEFAULT true, country char(2) REFERENCES countries, referrer_id int REFERENCES customers, born date,
  last_update timestamptz NOT NULL DEFAULT now());
CREATE TABLE stock (sku varchar(20) PRIMARY KEY, qty int NOT NULL, year model_year, price numeric(10, 2));
CREATE TABLE sales (id bigint GENERATED ALWAYS AS IDENTITY PRIMARY KEY, sku varchar(20) NOT NULL REFERENCES stock, n int NOT NULL);
CREATE TABLE "order" (id serial PRIMARY KEY, customer_id int NOT NULL REFERENCES customers, "Placed At" timestamp, note text);
CREATE TABLE order_items (
  order_id int REFERENCES "order" ON DELETE CASCADE, line_no smallint, sku varchar(20) NOT NULL REFERENCES stock, quantity int NOT NULL,
  PRIMARY KEY (order_id, line_no));
CREATE TABLE "ItemNote" (
  "ItemNoteId" serial PRIMARY KEY, order_id int NOT NULL, line_no smallint NOT NULL, "Text" text NOT NULL,
  FOREIGN KEY (order_id, line_no) REFERENCES order_items ON DELETE CASCADE);
CREATE TABLE tags (id serial PRIMARY KEY, label varchar(40) NOT NULL, position int NOT NULL UNIQUE);
CREATE TABLE customer_tags (customer_id int REFERENCES customers, tag_id int REFERENCES tags, PRIMARY KEY (customer_id, tag_id));
CREATE TABLE payments (
  id serial, customer_id int NOT NULL, amount numeric(12, 4), paid_at timestamptz NOT NULL, PRIMARY KEY (paid_at, id)
) PARTITION BY RANGE (paid_at);
CREATE TABLE payments_2025 PARTITION OF payments FOR VALUES FROM (MINVALUE) TO ('2026-01-01');
CREATE TABLE payments_2026 PARTITION OF payments FOR VALUES FROM ('2026-01-01') TO (MAXVALUE);
ALTER TABLE payments_2025 ADD FOREIGN KEY (customer_id) REFERENCES customers;
CREATE TABLE visits (id int PRIMARY KEY DEFAULT nextval('visit_ids'), customer_id int, seconds double precision); -- no constraint
CREATE TABLE documents (id uuid PRIMARY KEY DEFAULT gen_random_uuid(), body text NOT NULL, scan bytea, flags text[], meta jsonb);
CREATE TABLE branches (id serial PRIMARY KEY, name text, manager_id int NOT NULL);
CREATE TABLE staff (id serial PRIMARY KEY, name text, branch_id int NOT NULL REFERENCES branches DEFERRABLE INITIALLY DEFERRED);
ALTER TABLE branches ADD FOREIGN KEY (manager_id) REFERENCES staff DEFERRABLE INITIALLY DEFERRED;
CREATE TABLE "größen" ("größe" varchar(10) PRIMARY KEY, cm int);
CREATE TABLE suppliers (id int PRIMARY KEY, email varchar(100) NOT NULL UNIQUE, code smallint NOT NULL UNIQUE, changed timestamp);
CREATE TABLE contracts (id int PRIMARY KEY, supplier_id int NOT NULL REFERENCES suppliers ON UPDATE CASCADE ON DELETE CASCADE);
CREATE TABLE profiles (id int PRIMARY KEY REFERENCES suppliers ON UPDATE CASCADE ON DELETE CASCADE, about text);
CREATE TABLE folders (id int PRIMARY KEY, up int REFERENCES folders);
CREATE VIEW pro_customers AS SELECT * FROM customers WHERE tier <> 'free';

INSERT INTO countries VALUES ('DE', 'Deutschland'), ('CI', 'Côte d''Ivoire'), ('JP', '日本');
INSERT INTO customers (id, email, name, tier, quota, active, country, referrer_id, born, last_update)
SELECT 2 * i + i % 2 * 1, 'c' || i || '@example.com', (ARRAY['Ines', '', NULL, ' Omar ', E'two\r\nlines', 'Vera 🚲'])[i % 6 + 1],
  (ARRAY['free', 'pro', 'Pro+', NULL]::tier[])[i % 4 + 1], nullif(i % 3, 0), CASE WHEN i % 5 > 0 THEN i % 2 = 0 END,
  (ARRAY['DE', 'CI', 'JP', NULL])[i % 4 + 1], CASE WHEN i % 7 = 0 THEN 2 * SCALE END, DATE '1950-01-01' + 97 * (i % 200),
  TIMESTAMPTZ '2025-03-30 00:59:59.123456Z' + i * INTERVAL '1.000001 s'
FROM generate_series(1, SCALE) i;
INSERT INTO stock VALUES ('BELL', 100, 2024, 12.50), ('TUBE 28"', 7, NULL, 0), ('LAMP', -1, 1901, 99999999.99);
INSERT INTO "order" (id, customer_id, "Placed At") SELECT id + 1000, id, TIMESTAMP '2025-03-30 02:30:00.000001' + id * INTERVAL '1 s' FROM customers;
INSERT INTO order_items SELECT id, n, (ARRAY['TUBE 28"', 'LAMP'])[n], id % 9 FROM "order", generate_series(1, 2) n;
INSERT INTO "ItemNote" SELECT order_id, order_id, line_no, repeat('gift ', quantity) FROM order_items WHERE line_no = 2;
INSERT INTO tags SELECT i, 'tag ' || i % 7, i FROM generate_series(1, 12) i;
INSERT INTO customer_tags SELECT c.id, t.id FROM customers c JOIN tags t ON (c.id + t.id) % 5 = 0;
INSERT INTO payments SELECT 3 * id + n, id, id / 7.0, TIMESTAMPTZ '2025-12-20 10:00:00.123456Z' + n * INTERVAL '9 days' FROM customers, generate_series(0, 2) n;
INSERT INTO visits SELECT i, 3 * i, i / 3.0 FROM generate_series(1, SCALE) i;
INSERT INTO documents VALUES
  ('00000000-0000-0000-0000-000000000001', '', '', '{}', 'null'),
  ('00000000-0000-0000-0000-000000000002', 'tar', '\x00ff', '{tar,-x,-f,a,-f,NULL,""}', '{"a": [1, 2.5, null], "b": ""}'),
  ('00000000-0000-0000-0000-000000000003', repeat('é', 50000), NULL, NULL, NULL),
  ('00000000-0000-0000-0000-000000000004', repeat('long ', 600000), decode(repeat('00ff10', 1700000), 'hex'), NULL, '{}');
BEGIN;
INSERT INTO branches VALUES (1, 'North', 2), (2, 'South', 1);
INSERT INTO staff VALUES (1, 'Mika', 2), (2, 'Jon', 1);
COMMIT;
INSERT INTO "größen" VALUES ('S', 48), ('M', 52), ('', 0);
INSERT INTO suppliers VALUES (1, 'a@example.com', 1, NULL), (2, 'b@example.com', 2, NULL);
INSERT INTO contracts VALUES (1, 1), (2, 1), (3, 2);
INSERT INTO profiles VALUES (1, 'bells');
INSERT INTO folders VALUES (29, NULL), (30, NULL), (31, 30);
UPDATE folders SET up = 31 WHERE id = 30;

SELECT setval('customers_id_seq', 2 * SCALE + 1), setval('order_id_seq', 2 * SCALE + 1001), setval('"ItemNote_ItemNoteId_seq"', 2 * SCALE + 1001),
  setval('tags_id_seq', 12), setval('payments_id_seq', 6 * SCALE + 5), setval('visit_ids', SCALE), setval('branches_id_seq', 2), setval('staff_id_seq', 2);

CREATE FUNCTION touch() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN NEW.last_update = now(); RETURN NEW; END $$;
CREATE TRIGGER touch BEFORE UPDATE ON customers FOR EACH ROW EXECUTE FUNCTION touch();
CREATE FUNCTION take_stock() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN UPDATE stock SET qty = qty - NEW.n WHERE sku = NEW.sku; RETURN NEW; END $$;
CREATE TRIGGER take_stock AFTER INSERT ON sales FOR EACH ROW EXECUTE FUNCTION take_stock();
