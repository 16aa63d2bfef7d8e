"""The command `comity document`: official documents, and the sealed files of a declaration."""

from comity._nodes.cli.files.documents import document
from comity._nodes.cli.official_documents import deciding, issuing, reading
from comity._nodes.cli.questions.history import history_command
from comity._nodes.cli.statements.commands import event_command

for _command in (
    issuing.issue,
    issuing.import_,
    issuing.read,
    issuing.renew,
    deciding.recognise,
    deciding.refuse,
    deciding.waive,
    deciding.suspend,
    deciding.resume,
    deciding.withdraw,
    deciding.acknowledge,
    event_command("document.note"),
    deciding.present,
    deciding.authorise,
    reading.kinds,
    reading.records,
    reading.show,
    history_command("document"),
    reading.check,
    reading.export,
    reading.original,
):
    document.add_command(_command)
