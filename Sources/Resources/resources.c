// Scripts and page assets as data. After an edit to one of them, only this file is compiled again.
#include "Resources.h"

#include <string.h>

typedef const unsigned char Text[];

static const struct {
  const char *path;
  const unsigned char *text;
} resources[] = {
  {"Actions/acl.sh", (Text){
#embed "Actions/acl.sh" suffix(, 0)
  }},
  {"Actions/carry.sh", (Text){
#embed "Actions/carry.sh" suffix(, 0)
  }},
  {"Actions/compare.sh", (Text){
#embed "Actions/compare.sh" suffix(, 0)
  }},
  {"Actions/difference.sh", (Text){
#embed "Actions/difference.sh" suffix(, 0)
  }},
  {"Actions/edit.sh", (Text){
#embed "Actions/edit.sh" suffix(, 0)
  }},
  {"Actions/files.sh", (Text){
#embed "Actions/files.sh" suffix(, 0)
  }},
  {"Actions/handover.sh", (Text){
#embed "Actions/handover.sh" suffix(, 0)
  }},
  {"Actions/hba.sh", (Text){
#embed "Actions/hba.sh" suffix(, 0)
  }},
  {"Actions/history.sh", (Text){
#embed "Actions/history.sh" suffix(, 0)
  }},
  {"Actions/inode.sh", (Text){
#embed "Actions/inode.sh" suffix(, 0)
  }},
  {"Actions/left.sh", (Text){
#embed "Actions/left.sh" suffix(, 0)
  }},
  {"Actions/line.sh", (Text){
#embed "Actions/line.sh" suffix(, 0)
  }},
  {"Actions/lock.sh", (Text){
#embed "Actions/lock.sh" suffix(, 0)
  }},
  {"Actions/login.sh", (Text){
#embed "Actions/login.sh" suffix(, 0)
  }},
  {"Actions/lot.sh", (Text){
#embed "Actions/lot.sh" suffix(, 0)
  }},
  {"Actions/merge.sh", (Text){
#embed "Actions/merge.sh" suffix(, 0)
  }},
  {"Actions/plain.sh", (Text){
#embed "Actions/plain.sh" suffix(, 0)
  }},
  {"Actions/report.sh", (Text){
#embed "Actions/report.sh" suffix(, 0)
  }},
  {"Actions/sshd.sh", (Text){
#embed "Actions/sshd.sh" suffix(, 0)
  }},
  {"Actions/stash.sh", (Text){
#embed "Actions/stash.sh" suffix(, 0)
  }},
  {"Actions/survey.sh", (Text){
#embed "Actions/survey.sh" suffix(, 0)
  }},
  {"Actions/tree.sh", (Text){
#embed "Actions/tree.sh" suffix(, 0)
  }},
  {"Actions/turn.sh", (Text){
#embed "Actions/turn.sh" suffix(, 0)
  }},
  {"Actions/undo.sh", (Text){
#embed "Actions/undo.sh" suffix(, 0)
  }},
  {"Actions/upload.sh", (Text){
#embed "Actions/upload.sh" suffix(, 0)
  }},
  {"Actions/write.sh", (Text){
#embed "Actions/write.sh" suffix(, 0)
  }},
  {"Supervisor/bring.sh", (Text){
#embed "Supervisor/bring.sh" suffix(, 0)
  }},
  {"Supervisor/directory.sh", (Text){
#embed "Supervisor/directory.sh" suffix(, 0)
  }},
  {"Supervisor/places.sh", (Text){
#embed "Supervisor/places.sh" suffix(, 0)
  }},
  {"Supervisor/sudo.sh", (Text){
#embed "Supervisor/sudo.sh" suffix(, 0)
  }},
  {"Supervisor/supervisor.sh", (Text){
#embed "Supervisor/supervisor.sh" suffix(, 0)
  }},
  {"Templates/inventory.py", (Text){
#embed "Templates/inventory.py" suffix(, 0)
  }},
  {"Templates/reprise_templates/environment.py", (Text){
#embed "Templates/reprise_templates/environment.py" suffix(, 0)
  }},
  {"Templates/reprise_templates/expressions.py", (Text){
#embed "Templates/reprise_templates/expressions.py" suffix(, 0)
  }},
  {"Templates/reprise_templates/secrecy.py", (Text){
#embed "Templates/reprise_templates/secrecy.py" suffix(, 0)
  }},
  {"Templates/reprise_templates/server.py", (Text){
#embed "Templates/reprise_templates/server.py" suffix(, 0)
  }},
  {"Templates/reprise_templates/syntax.py", (Text){
#embed "Templates/reprise_templates/syntax.py" suffix(, 0)
  }},
  {"Templates/reprise_templates/templates.py", (Text){
#embed "Templates/reprise_templates/templates.py" suffix(, 0)
  }},
  {"Templates/reprise_templates/values.py", (Text){
#embed "Templates/reprise_templates/values.py" suffix(, 0)
  }},
  {"Templates/reprise_templates/variables.py", (Text){
#embed "Templates/reprise_templates/variables.py" suffix(, 0)
  }},
  {"Web/openapi.yaml", (Text){
#embed "Web/openapi.yaml" suffix(, 0)
  }},
  {"Web/page.css", (Text){
#embed "Web/page.css" suffix(, 0)
  }},
  {"Web/page.js", (Text){
#embed "Web/page.js" suffix(, 0)
  }},
};

const unsigned char *resource_text(const char *path) {
  for (size_t i = 0; i < sizeof resources / sizeof *resources; i++) {
    if (strcmp(resources[i].path, path) == 0) return resources[i].text;
  }
  return NULL;
}
