#pragma once

#include "tools/formats/graph_source.h"
#include "tools/formats/xml_reader.h"

namespace graft::tools {

// A graph in XML. Each reading has a new Handler, which turns the elements into records.
// Handler::kOmitsData tells whether what it reports is lost data, or only appearance.
template <class Handler>
class XmlGraphSource : public GraphSource {
 public:
  XmlGraphSource(env::FileSystem& files, std::string path, std::string encoding)
      : files_(files), path_(std::move(path)), encoding_(std::move(encoding)) {}

  Status read(const Visit& visit) override {
    Handler handler(path_, visit, &warnings_);
    return read_xml(files_, path_, encoding_, handler);
  }
  std::set<std::string> warnings() const override { return Handler::kOmitsData ? std::set<std::string>() : warnings_; }
  std::set<std::string> losses() const override { return Handler::kOmitsData ? warnings_ : std::set<std::string>(); }
  std::string id_property() const override { return "id"; }

 private:
  env::FileSystem& files_;
  const std::string path_, encoding_;
  std::set<std::string> warnings_;
};

}  // namespace graft::tools
