BEGIN;
UPDATE accounts SET balance = balance - 10 WHERE id = 1;
UPDATE accounts SET balance = balance + 10 WHERE id = 2;
INSERT INTO transfers (payer_id, payee_id, amount) VALUES (1, 2, 10);
COMMIT;
