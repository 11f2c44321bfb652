using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Nodes;
using RaftLog.Client.SchemaRegistry;
using RaftLog.Schemas;

namespace RaftLog.Cli.Schemas;

/// <summary><c>raftlog schema get</c></summary>
internal sealed class SchemaGet : Verb
{
    private readonly Argument<string> _subject = Registry.SubjectArgument();
    private readonly Option<int?> _version = Values.Number(
        "--version",
        "The version. Default: the latest.",
        1,
        int.MaxValue
    );

    public SchemaGet()
        : base(
            "get",
            "Print a subject's schema.",
            "raftlog schema get orders-value",
            "raftlog schema get orders-value --version 1 > order.proto"
        )
    {
        Add(_subject);
        Add(_version);
    }

    internal static Row RowOf(string subject, RegisteredSchema found) =>
        new()
        {
            { "subject", subject },
            { "type", found.Schema.Format.ToString().ToUpperInvariant() },
            { "version", found.Version },
            { "id", found.Id },
        };

    internal override async Task RunAsync(Invocation run)
    {
        using var registry = await Registry.OpenAsync(run);
        var subject = run.Get(_subject);
        var found = await registry.Client.GetVersionAsync(subject, run.Get(_version), run.Token);
        var (row, schema) = (RowOf(subject, found), found.Schema);
        row.Add("versions", Cell.List(await registry.VersionsAsync(subject, withDeleted: false)));
        row.Add(
            "references",
            Cell.Table(
                schema.References.Select(static each => new Row
                {
                    { "name", each.Name },
                    { "subject", each.Subject },
                    { "version", each.Version },
                })
            )
        );
        row.Add("schema", schema.Text);
        run.Output.ItemWithMessage("Schema", row, Indent(schema.Text).TrimEnd().ReplaceLineEndings("\n").Split('\n'));
    }

    /// <summary>Indents JSON, and returns any other text unchanged.</summary>
    private static string Indent(string text)
    {
        try
        {
            return JsonNode
                .Parse(text, documentOptions: new() { MaxDepth = SchemaLimits.DepthMax })
                ?.ToJsonString(
                    new()
                    {
                        WriteIndented = true,
                        MaxDepth = SchemaLimits.DepthMax,
                        Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping,
                    }
                )
                ?? text;
        }
        catch (JsonException)
        {
            return text;
        }
    }
}
