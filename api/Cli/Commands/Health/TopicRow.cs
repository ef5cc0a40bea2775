using System.Text.Json;
using Praetor.Api.Client;

namespace Praetor.Api.Cli.Commands.Health;

/// <summary>A row of the stream behind the web UI (ui 2.1). A column that its topic lacks counts as empty.</summary>
internal sealed class TopicRow(List<string> columns, JsonElement cells)
{
    public JsonElement Field(string column) => columns.IndexOf(column) is >= 0 and int at ? cells[at] : default;

    public string Text(string column) => Field(column).AsText();

    public long Number(string column) => Field(column) is { ValueKind: JsonValueKind.Number } cell ? cell.GetInt64() : 0;
}
