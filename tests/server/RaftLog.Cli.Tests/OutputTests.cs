using System.Text;
using YamlDotNet.RepresentationModel;

namespace RaftLog.Cli.Tests;

/// <summary>One result in each format.</summary>
public class OutputTests
{
    private static readonly Row[] Rows =
    [
        new()
        {
            { "name", "日本" },
            { "sizeBytes", Cell.Bytes(1536) },
            { "ageMs", TimeSpan.FromSeconds(90) },
            { "inSync", Cell.List([1, 2]) },
            { "isNew", true, ColumnVisibility.Wide },
        },
        new()
        {
            { "name", "a\e[2J\n" },
            { "sizeBytes", Cell.Bytes(null) },
            { "ageMs", TimeSpan.Zero },
            { "inSync", Cell.List(Array.Empty<int>()) },
            { "isNew", false, ColumnVisibility.Wide },
        },
    ];

    [Fact]
    public void A_table_lines_up_and_shows_control_characters_as_escapes() =>
        Assert.Equal(
            """
            NAME           SIZE   AGE  IN-SYNC
            日本        1.5 KiB  90 s  1,2
            a\x1B[2J\n        -  0 ms  -

            """,
            Print(OutputFormat.Table, Rows)
        );

    [Fact]
    public void A_wide_table_has_all_columns() =>
        Assert.Matches(@"IS-NEW\n.* yes\n.* no\n", Print(OutputFormat.Wide, Rows));

    [Fact]
    public void Json_lines_have_exact_values_and_end_with_the_failure() =>
        Assert.Equal(
            """
            {"name":"日本","sizeBytes":1536,"ageMs":90000,"inSync":[1,2],"isNew":true}
            {"name":"a\u001B[2J\n","sizeBytes":null,"ageMs":0,"inSync":[],"isNew":false}
            {"kind":"Error","version":1,"error":{"exitCode":5,"code":null,"what":"a","why":"b","try":"c"}}

            """,
            Print(OutputFormat.Jsonl, Rows, new CliException(ExitCode.NotFound, "a", "b", "c"))
        );

    [Fact]
    public void Yaml_is_one_document() =>
        Assert.Equal(
            """
            kind: Things
            version: 1
            items:
            - name: "日本"
              sizeBytes: 1536
              ageMs: 90000
              inSync: [1, 2]
              isNew: true
            - name: "a\e[2J\n"
              sizeBytes: null
              ageMs: 0
              inSync: []
              isNew: false

            """,
            Print(OutputFormat.Yaml, Rows)
        );

    [Theory]
    [InlineData("no")]
    [InlineData("1e3")]
    [InlineData("")]
    [InlineData("a: b # c")]
    [InlineData("word\n")]
    [InlineData("- 😀 \"x\" \u0085")]
    public void Text_stays_text_in_yaml(string text)
    {
        var yaml = new YamlStream();
        yaml.Load(new StringReader(Print(OutputFormat.Yaml, [new Row { { "text", text } }])));

        var read = (YamlScalarNode)Assert.Single(yaml.Documents).RootNode["items"][0]["text"];
        Assert.Equal((text, YamlDotNet.Core.ScalarStyle.DoubleQuoted), (read.Value, read.Style));
    }

    [Theory]
    [InlineData(OutputFormat.Table, "")]
    [InlineData(OutputFormat.Jsonl, "")]
    [InlineData(OutputFormat.Json, "{\n  \"kind\": \"Things\",\n  \"version\": 1,\n  \"items\": []\n}\n")]
    [InlineData(OutputFormat.Yaml, "kind: Things\nversion: 1\nitems: []\n")]
    internal void An_empty_list_is_a_result_too(OutputFormat format, string expected) =>
        Assert.Equal(expected, Print(format, []));

    [Fact]
    public void Non_text_bytes_and_bidi_control_characters_are_made_visible()
    {
        byte[] bytes = [.. "é\t\u202E\u009B\r\n"u8, 0xFF];

        Assert.Equal("é\t\\u202E\\u009B\\r\n\\xFF", SafeText.Escape(bytes, keepsLayout: true));
    }

    private static string Print(OutputFormat format, Row[] rows, CliException? failure = null)
    {
        var output = new MemoryStream();
        var cliEnvironment = ProcessCliEnvironment.Create(static (_, _) => Task.FromResult(0)) with
        {
            Out = output,
            Error = TextWriter.Null,
        };
        using var printer = new Printer(cliEnvironment, format, new Terminal(cliEnvironment));
        printer.List("Things", rows, "None.");
        printer.End(failure);
        return Encoding.UTF8.GetString(output.ToArray());
    }
}
