-- The shop of postgres.sql in MySQL's types. SCALE is replaced by a number of rows.
SET SESSION sql_mode = CONCAT(@@sql_mode, ',ANSI_QUOTES'), cte_max_recursion_depth = 1000000, foreign_key_checks = 0, time_zone = '+00:00';
CREATE TABLE countries (code char(2) PRIMARY KEY, name varchar(60) NOT NULL);
CREATE TABLE customers (
  id int unsigned AUTO_INCREMENT PRIMARY KEY, email varchar(100) NOT NULL UNIQUE, name text, tier enum('free', 'pro', 'Pro+') DEFAULT 'free',
  quota int DEFAULT 100, active tinyint(1) DEFAULT 1, country char(2), referrer_id int unsigned, born date,
  last_update timestamp(6) NOT NULL DEFAULT CURRENT_TIMESTAMP(6) ON UPDATE CURRENT_TIMESTAMP(6),
  FOREIGN KEY (country) REFERENCES countries (code), FOREIGN KEY (referrer_id) REFERENCES customers (id));
CREATE TABLE stock (sku varchar(20) PRIMARY KEY, qty int NOT NULL, year year, price decimal(10, 2), barcode bigint unsigned);
CREATE TABLE sales (id bigint AUTO_INCREMENT PRIMARY KEY, sku varchar(20) NOT NULL, n int NOT NULL, FOREIGN KEY (sku) REFERENCES stock (sku));
CREATE TABLE "order" (
  id int AUTO_INCREMENT PRIMARY KEY, customer_id int unsigned NOT NULL, "Placed At" datetime(6), note text,
  FOREIGN KEY (customer_id) REFERENCES customers (id));
CREATE TABLE order_items (
  order_id int, line_no smallint, sku varchar(20) NOT NULL, quantity int NOT NULL, PRIMARY KEY (order_id, line_no),
  FOREIGN KEY (order_id) REFERENCES "order" (id) ON DELETE CASCADE, FOREIGN KEY (sku) REFERENCES stock (sku));
CREATE TABLE "ItemNote" (
  "ItemNoteId" int AUTO_INCREMENT PRIMARY KEY, order_id int NOT NULL, line_no smallint NOT NULL, "Text" text NOT NULL,
  FOREIGN KEY (order_id, line_no) REFERENCES order_items (order_id, line_no) ON DELETE CASCADE);
CREATE TABLE tags (id smallint unsigned AUTO_INCREMENT PRIMARY KEY, label varchar(40) NOT NULL, position int NOT NULL UNIQUE);
CREATE TABLE customer_tags (
  customer_id int unsigned, tag_id smallint unsigned, PRIMARY KEY (customer_id, tag_id),
  FOREIGN KEY (customer_id) REFERENCES customers (id), FOREIGN KEY (tag_id) REFERENCES tags (id));
CREATE TABLE payments (
  id int AUTO_INCREMENT, customer_id int unsigned NOT NULL, amount decimal(12, 4), paid_at datetime(6) NOT NULL, PRIMARY KEY (id, paid_at)
) PARTITION BY RANGE COLUMNS (paid_at) (PARTITION p2025 VALUES LESS THAN ('2026-01-01'), PARTITION p2026 VALUES LESS THAN (MAXVALUE));
CREATE TABLE visits (id int AUTO_INCREMENT PRIMARY KEY, customer_id int, seconds double); -- no constraint
CREATE TABLE documents (id char(36) PRIMARY KEY, body longtext NOT NULL, scan longblob, meta json);
CREATE TABLE branches (id int AUTO_INCREMENT PRIMARY KEY, name text, manager_id int NOT NULL, FOREIGN KEY (manager_id) REFERENCES staff (id));
CREATE TABLE staff (id int AUTO_INCREMENT PRIMARY KEY, name text, branch_id int NOT NULL, FOREIGN KEY (branch_id) REFERENCES branches (id));
CREATE TABLE "größen" ("größe" varchar(10) PRIMARY KEY, cm int);
CREATE TABLE suppliers (
  id int PRIMARY KEY, email varchar(100) NOT NULL UNIQUE, code smallint NOT NULL UNIQUE, changed timestamp(6) NULL ON UPDATE CURRENT_TIMESTAMP(6));
CREATE TABLE contracts (
  id int PRIMARY KEY, supplier_id int NOT NULL, FOREIGN KEY (supplier_id) REFERENCES suppliers (id) ON UPDATE CASCADE ON DELETE CASCADE);
CREATE TABLE profiles (id int PRIMARY KEY, about text, FOREIGN KEY (id) REFERENCES suppliers (id) ON UPDATE CASCADE ON DELETE CASCADE);
CREATE TABLE folders (id int PRIMARY KEY, up int, FOREIGN KEY (up) REFERENCES folders (id));
CREATE VIEW pro_customers AS SELECT * FROM customers WHERE tier <> 'free';

INSERT INTO countries VALUES ('DE', 'Deutschland'), ('CI', 'Côte d''Ivoire'), ('JP', '日本');
INSERT INTO customers
WITH RECURSIVE n (i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < SCALE)
SELECT 2 * i + i % 2, CONCAT('c', i, '@example.com'), ELT(i % 6 + 1, 'Ines', '', NULL, ' Omar ', 'two\r\nlines', 'Vera 🚲'),
  ELT(i % 4 + 1, 'free', 'pro', 'Pro+', NULL), NULLIF(i % 3, 0), ELT(i % 5 + 1, 0, 1, 2, -1, NULL), ELT(i % 4 + 1, 'DE', 'CI', 'JP', NULL),
  IF(i % 7 = 0, 2 * SCALE, NULL), DATE '1950-01-01' + INTERVAL 97 * (i % 200) DAY, TIMESTAMP '2025-03-30 00:59:59.123456' + INTERVAL i SECOND
FROM n;
INSERT INTO stock VALUES ('BELL', 100, 2024, 12.50, 18446744073709551615), ('TUBE 28"', 7, NULL, 0, 0), ('LAMP', -1, 1901, 99999999.99, NULL);
INSERT INTO "order" SELECT id + 1000, id, TIMESTAMP '2025-03-30 02:30:00.000001' + INTERVAL id SECOND, NULL FROM customers;
INSERT INTO order_items SELECT id, n, ELT(n, 'TUBE 28"', 'LAMP'), id % 9 FROM "order", (SELECT 1 n UNION SELECT 2) two;
INSERT INTO "ItemNote" SELECT order_id, order_id, line_no, REPEAT('gift ', quantity) FROM order_items WHERE line_no = 2;
INSERT INTO tags WITH RECURSIVE n (i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < 12) SELECT i, CONCAT('tag ', i % 7), i FROM n;
INSERT INTO customer_tags SELECT c.id, t.id FROM customers c JOIN tags t ON (c.id + t.id) % 5 = 0;
INSERT INTO payments SELECT 3 * id + n, id, id / 7.0, TIMESTAMP '2025-12-20 10:00:00.123456' + INTERVAL 9 * n DAY
FROM customers, (SELECT 0 n UNION SELECT 1 UNION SELECT 2) three;
INSERT INTO visits WITH RECURSIVE n (i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < SCALE) SELECT i, 3 * i, i / 3e0 FROM n;
INSERT INTO documents VALUES
  ('00000000-0000-0000-0000-000000000001', '', '', 'null'),
  ('00000000-0000-0000-0000-000000000002', 'tar', x'00ff', '{"a": [1, 2.5, null], "b": ""}'),
  ('00000000-0000-0000-0000-000000000003', REPEAT('é', 50000), NULL, NULL),
  ('00000000-0000-0000-0000-000000000004', REPEAT('long ', 600000), REPEAT(x'00ff10', 1700000), '{}');
INSERT INTO branches VALUES (1, 'North', 2), (2, 'South', 1);
INSERT INTO staff VALUES (1, 'Mika', 2), (2, 'Jon', 1);
INSERT INTO "größen" VALUES ('S', 48), ('M', 52), ('', 0);
INSERT INTO suppliers VALUES (1, 'a@example.com', 1, NULL), (2, 'b@example.com', 2, NULL);
INSERT INTO contracts VALUES (1, 1), (2, 1), (3, 2);
INSERT INTO profiles VALUES (1, 'bells');
INSERT INTO folders VALUES (29, NULL), (30, NULL), (31, 30);
UPDATE folders SET up = 31 WHERE id = 30;

CREATE TRIGGER take_stock AFTER INSERT ON sales FOR EACH ROW UPDATE stock SET qty = qty - NEW.n WHERE sku = NEW.sku;
