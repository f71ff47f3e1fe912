CREATE TABLE products (
  id     bigint GENERATED ALWAYS AS IDENTITY PRIMARY KEY,
  handle text NOT NULL UNIQUE,
  name   text NOT NULL
);
CREATE TABLE variants (
  id         bigint GENERATED ALWAYS AS IDENTITY PRIMARY KEY,
  product_id bigint NOT NULL REFERENCES products,
  sku        text NOT NULL UNIQUE,
  name       text,
  price      numeric(10, 2)
);
CREATE TABLE stock (
  id         bigint GENERATED ALWAYS AS IDENTITY PRIMARY KEY,
  variant_id bigint NOT NULL REFERENCES variants,
  sku        text NOT NULL,
  location   text NOT NULL DEFAULT 'default',
  available  int NOT NULL DEFAULT 0,
  UNIQUE (sku, location)
);
CREATE TABLE customers (
  id         bigint GENERATED ALWAYS AS IDENTITY PRIMARY KEY,
  email      text NOT NULL UNIQUE,
  first_name text,
  last_name  text
);
CREATE TABLE orders (
  id               bigint GENERATED ALWAYS AS IDENTITY PRIMARY KEY,
  customer_id      bigint REFERENCES customers,  -- null for a guest
  number           text,
  status           text NOT NULL DEFAULT 'open',
  payment          text NOT NULL DEFAULT 'pending',
  cash_on_delivery boolean NOT NULL DEFAULT false,
  fulfillment      text NOT NULL DEFAULT 'unfulfilled',
  on_hold          boolean NOT NULL DEFAULT false,  -- do not ship while this is true
  total            numeric(10, 2),
  refunded         numeric(10, 2) NOT NULL DEFAULT 0,
  note             text,
  buyer_email text, buyer_phone text, ship_method text, ship_name text, ship_company text,
  ship_street text, ship_street2 text, ship_city text, ship_region text, ship_zip text, ship_country text
);
CREATE TABLE order_lines (
  id                bigint GENERATED ALWAYS AS IDENTITY PRIMARY KEY,
  order_id          bigint NOT NULL REFERENCES orders,
  variant_id        bigint REFERENCES variants,  -- null if the store has deleted the product
  sku               text,
  title             text,
  options           text,
  quantity          int NOT NULL,
  refunded_quantity int NOT NULL DEFAULT 0,
  price             numeric(10, 2)
);
CREATE INDEX ON order_lines (order_id);
ALTER TABLE order_lines REPLICA IDENTITY FULL;  -- so that a deleted line still names its order
