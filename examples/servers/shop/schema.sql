CREATE TABLE orders  (id text PRIMARY KEY, state text NOT NULL);
CREATE TABLE outbox  (id text PRIMARY KEY);
CREATE TABLE stock   AS SELECT 20 AS items;
CREATE TABLE charges (id text NOT NULL, key text UNIQUE, is_refunded boolean DEFAULT false);
