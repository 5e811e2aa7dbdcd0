CREATE TABLE accounts (id int PRIMARY KEY, owner text NOT NULL, balance int NOT NULL);
CREATE TABLE transfers (
  id serial PRIMARY KEY,
  payer_id int NOT NULL REFERENCES accounts,
  payee_id int NOT NULL REFERENCES accounts,
  amount int NOT NULL
);
INSERT INTO accounts VALUES (1, 'Ada', 100), (2, 'Grace', 100);
