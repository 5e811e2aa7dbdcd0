// apoc.text.doubleMetaphone: the primary code of Lawrence Philips's Double Metaphone, which Debian has no library for.
#include <absl/strings/ascii.h>
#include <re2/re2.h>

#include <deque>

#include "apoc/functions/helpers.h"
#include "cypher/functions/unicode.h"

namespace graft::cypher::apoc {
namespace {

// Each rule is PATTERN=CODE, and the first one that matches counts. A pattern sees the word with > at the current
// letter, followed by ! if the word looks Slavic or Germanic and by ; otherwise. Its first group is consumed. @ is a
// vowel.
constexpr std::string_view kSoundRules =
    "^>([GKP])N= ^>(W)R= ^>(P)S= ^>(@)=A >(BB?)=P "
    ">(CH)IA=K [^AEIOUY]A>(CH)[^IE]=K [BM]A>(CH)ER=K ^>(CA)ESAR=S .>(CH)AE=K ^>(CH)(ARAC|ARIS|OR[^E]|YM|EM)=K "
    "^(?:SCH.*|MC.*|M)>(CH)=K OR>(CH)(ES|ID)=K AR>(CH)IT=K >(CH)[TS]=K (?:^|[AOUE])>(CH)[LRNMBHFVW;!]=K >(CH)=X "
    "WI>(C)Z=K >(CZ)=S >(CCI)A=X ^M>(C)C[EI]=K ^M>(CC)=K >(CC)HU=K ^A>(CC[IEH])=KS U>(CCE)[ES]=KS >(CC[IEH])=X "
    ">(C[IEY])=S >(C[CKGQ]?)=K >(DG[IEY])=J >(DG)=TK >(D[TD]?)=T >(FF?)=F "
    "[^AEIOUY]>(GH)=K ^>(GH)I=J (?:[BHD]..?|[BH]...|I)>(GH)= [CGLRT].U>(GH)=F >(GH)=K "
    "^@>(GN)=KN >(GN)(EY|.*!)=KN >(GN)=N >(GL)I.*;=KL ^>(GY)=K ^>(GE)[SPBLYIR]=K ^>(GI)[BLNE]=K ^[DRM]AN>(GE)R=J "
    "[^EI]>(GE)R=K [^EIRO]>(GY)=K ^SCH.*>(G[EIYG])=K >(GE)T=K >(G[EIY])=J [AO]>(GG)I=J >(GG?)=K (?:^|@)>(H@)=H "
    "^>(J)OSE;=H >(J)(OSE|[;!])=J ^>(JJ?)=J >(J)[LTKSNMBZ]= [SKL]>(JJ?)= >(JJ?)=J >(KK?)=K >(LL?)=L "
    "U>(MB)(ER|[;!])=M >(MM?)=M >(NN?)=N >(PH)=F >(P[PB]?)=P >(QQ?)=K M[EA]IE>(R);=R IE>(R);= >(RR?)=R "
    "[IY]>(S)L= ^>(S)UGAR=X >(SH)(EIM|OEK|OLM|OLZ)=S >(SH)=X >(SI[OA])=S >(SCH)(OO|UY|ED|EM)=SK >(SCH)=X "
    ">(SC[IEY])=S >(SC.)=SK [AO]I>(S)[;!]= >(S[SZ]?)=S "
    ">(TIO)N=X >(TIA|TCH)=X >(TH)[OA]M=T ^SCH.*>(T[TH])=T >(TH)=0 >(TT)H=0 >(T[TD]?)=T >(VV?)=F "
    ">(WR)=R ^>(W)(@|H)=A ^SCH.*>(W)= >(WI[CT]Z)=TS ^>(X)=S [AO]U>(X)[;!]= >(X[CX]?)=KS >(ZH)=J >(ZZ?)=S >(.)=";

const std::deque<std::pair<RE2, std::string_view>>& sound_rules() {
  static const auto* const rules = [] {
    auto* made = new std::deque<std::pair<RE2, std::string_view>>();
    for (const std::string_view rule : split_text(kSoundRules, " ")) {
      std::string pattern(rule.substr(0, rule.find('=')));
      RE2::GlobalReplace(&pattern, "@", "[AEIOUY]");
      made->emplace_back(pattern, rule.substr(rule.find('=') + 1));
    }
    return made;
  }();
  return *rules;
}

std::string sound_of(std::string_view word) {
  constexpr size_t kCodeLength = 4, kMaxLetters = 200;
  word = word.substr(0, kMaxLetters);
  const bool slavic = word.find_first_of("WK") != std::string_view::npos || word.find("CZ") != std::string_view::npos;
  std::string code, consumed;
  for (size_t at = 0; at < word.size() && code.size() < kCodeLength; at += consumed.size()) {
    const std::string seen = std::string(word).insert(at, 1, '>') + (slavic ? '!' : ';');
    WorkMeter::steps(sound_rules().size());
    code += std::ranges::find_if(sound_rules(), [&](const auto& rule) {
              return RE2::PartialMatch(seen, rule.first, &consumed);
            })->second;
  }
  return code.substr(0, kCodeLength);
}

Value double_metaphone(QueryContext& context, Arguments args) {
  context.refuse_briefly();
  if (trim(args[0].as_string(), TrimSide::kBoth).empty()) return args[0];
  std::string text(args[0].as_string()), codes;
  for (char& c : text) c = absl::ascii_isalnum(c) || c == '_' ? absl::ascii_toupper(c) : ' ';
  for (const std::string_view word : split_text(text, " ")) append(context, sound_of(word), &codes);
  return Value::string(codes);
}

}  // namespace

void add_metaphone_function(FunctionTable& table) {
  add_functions(table, "String",
                {{"text.doubleMetaphone(value :: STRING) :: STRING", double_metaphone,
                  "The Double Metaphone codes of a text's words."}});
}

}  // namespace graft::cypher::apoc
