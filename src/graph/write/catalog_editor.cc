#include "graph/write/catalog_editor.h"

namespace graft::graph {
namespace {

struct CatalogEdit {  // an object of the undo log
  CatalogEntry entry;
  bool was_added = false;
};

}  // namespace

void CatalogEditor::remember(const CatalogEntry& entry, bool is_added) {
  if (mode_ == WriteMode::kChecked) terms_.write_history();  // a shadow that is being filled has the old catalog
  if (!keeps_undo_log(mode_)) return;
  if (!undo_.has_catalog()) undo_.push(UndoRecord::Kind::kCatalog, writer_.catalog_snapshot());
  undo_.push(UndoRecord::Kind::kCatalogEdit, std::make_shared<CatalogEdit>(entry, is_added));
}

void CatalogEditor::add(CatalogEntry entry) {
  remember(entry, true);
  writer_.edit_catalog().add(std::move(entry));
}

void CatalogEditor::remove(CatalogEntry entry) {
  remember(entry, false);
  writer_.remove_from_catalog(entry);
}

void CatalogEditor::undo(const UndoRecord& record) {
  const auto edit = undo_.object_of<CatalogEdit>(record);
  if (edit->was_added) writer_.remove_from_catalog(edit->entry);
  else writer_.edit_catalog().add(edit->entry);
}

}  // namespace graft::graph
