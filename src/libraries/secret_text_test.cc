#include "cypher/secret_text.h"

#include <gtest/gtest.h>

#include "libraries/libraries.h"

namespace graft::cypher {
namespace {

// The text after take_secrets, and the extracted secrets, each after a |. "-": the statement gives no password.
std::string taken(std::string text) {
  std::vector<std::pair<std::string, graph::Value>> parameters;
  if (!take_secrets(&text, &parameters, secret_calls())) return "-";
  for (const auto& [name, value] : parameters) text += "|" + std::string(value.as_string());
  return text;
}

TEST(SecretText, PasswordsBecomeParameters) {
  EXPECT_EQ(taken("CALL dbms.security.changePassword('a b', \"it\\'s\")"),
            "CALL dbms.security.changePassword($`******`, $`******2`)|a b|it's");
  EXPECT_EQ(taken("call DBMS.security.`createUser`('bob', 'x', 'a clerk') YIELD *"),
            "call DBMS.security.`createUser`('bob', $`******`, $`******2`) YIELD *|x|a clerk");
  EXPECT_EQ(taken("CREATE OR REPLACE USER bob SET PLAINTEXT PASSWORD 'x' CHANGE NOT REQUIRED"),
            "CREATE OR REPLACE USER bob SET PLAINTEXT PASSWORD $`******` CHANGE NOT REQUIRED|x");
  EXPECT_EQ(taken("EXPLAIN ALTER CURRENT USER SET PASSWORD FROM 'x' TO 'y'"),
            "EXPLAIN ALTER CURRENT USER SET PASSWORD FROM $`******` TO $`******2`|x|y");
}

TEST(SecretText, ParametersMayBePasswordsToo) {
  EXPECT_EQ(taken("CALL dbms.security.changePassword($old, $new)"), "CALL dbms.security.changePassword($old, $new)");
  EXPECT_EQ(taken("ALTER USER password SET AUTH 'native' {SET PASSWORD 'x'}"),
            "ALTER USER password SET AUTH 'native' {SET PASSWORD $`******`}|x");
  EXPECT_EQ(taken("ALTER USER bob SET PASSWORD $new"), "ALTER USER bob SET PASSWORD $new");
}

TEST(SecretText, OrdinaryStatementsStayAsTheyAre) {
  for (const char* text :
       {"MATCH (n) RETURN n", "MATCH (n:User {password: 'x'}) RETURN 'y'", "CREATE (user {password: 'x'})",
        "CREATE INDEX user FOR (u:User) ON (u.password) OPTIONS {a: 'x'}", "CALL dbms.security.listUsers()",
        "RETURN 'createUser'", ""})
    EXPECT_EQ(taken(text), "-") << text;
}

TEST(SecretText, MistypedCommandsEndAtTheirPassword) {
  EXPECT_EQ(taken("CRATE USER bob SET PASSWORD 'x' CHANGE REQUIRED"), "CRATE USER bob SET PASSWORD ******");
  EXPECT_EQ(taken("CREATE USER bob SET PASSWORD @home"), "CREATE USER bob SET PASSWORD ******");
  EXPECT_EQ(taken("CREATE USER bob SET PASSWORD top-secret"), "CREATE USER bob SET PASSWORD ******");
  EXPECT_EQ(taken("ALTER CURRENT USER SET PASSWORD FROM $old TO `x`"),
            "ALTER CURRENT USER SET PASSWORD FROM $old TO ******");
  EXPECT_EQ(taken("MATCH (password) SET password.x = 'y'"), "-");
  EXPECT_EQ(taken("GRANT SET PASSWORD ON DBMS TO clerks"), "-");
}

TEST(SecretText, MalformedTextsLoseTheirStringsAndStayMalformed) {
  EXPECT_EQ(taken("ALTER USER bob SET PASSWORD 'x"), "ALTER USER bob SET PASSWORD '******");
  EXPECT_EQ(taken("ALTER USER bob SET PASSWORD 'x' ? 'y'"), "ALTER USER bob SET PASSWORD '******' ? ");
  EXPECT_EQ(taken("RETURN 'password' “ 1"), "RETURN '******' “ ");
  EXPECT_EQ(taken("ALTER USER bob SET PASSWORD 'x\\u00'"), "ALTER USER bob SET PASSWORD '******\\u");
}

}  // namespace
}  // namespace graft::cypher
