#pragma once

#include "tools/formats/graph_source.h"
#include "tools/formats/xml_reader.h"

namespace graft::tools {

// A graph in XML. Each reading has a new Handler, which turns the elements into records.
template <class Handler>
class XmlGraphSource : public GraphSource {
 public:
  XmlGraphSource(env::FileSystem& files, std::string path) : files_(files), path_(std::move(path)) {}

  Status read(const Visit& visit) override {
    Handler handler(path_, visit, &warnings_);
    return read_xml(files_, path_, handler);
  }
  std::set<std::string> warnings() const override { return warnings_; }
  std::string id_property() const override { return "id"; }

 private:
  env::FileSystem& files_;
  const std::string path_;
  std::set<std::string> warnings_;
};

}  // namespace graft::tools
