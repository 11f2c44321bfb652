using System.Text.Json;
using RaftLog.Server.Configuration;

namespace RaftLog.Server.Tests.Configuration;

/// <summary>The documents are made from the table of keys; RAFTLOG_REWRITE=1 rewrites them where they differ.</summary>
public class ConfigurationReferenceTests
{
    private const string BlockStart = "rewrites it -->\n";
    private const string BlockEnd = "<!-- end of keys -->";

    [Fact]
    public void Reference_lists_every_key_with_its_default()
    {
        var path = Path.Combine(Repository.Root, "docs", "reference", "configuration.md");
        var text = File.ReadAllText(path);
        var start = text.IndexOf(BlockStart, StringComparison.Ordinal) + BlockStart.Length;
        var end = text.IndexOf(BlockEnd, StringComparison.Ordinal);
        var expected = text[..start] + "\n" + ConfigurationReference.Markdown() + "\n" + text[end..];

        Rewrite(path, expected);

        Assert.Equal(expected, File.ReadAllText(path));
        Assert.Contains("| `network.idleTimeout` | `10m` | 1s to 1d |", expected, StringComparison.Ordinal);
    }

    [Fact]
    public void Schema_for_editors_knows_the_same_keys()
    {
        var path = Path.Combine(Repository.Root, "broker.schema.json");
        var expected = ConfigurationReference.JsonSchema();

        Rewrite(path, expected);

        Assert.Equal(expected, File.ReadAllText(path));
        using var schema = JsonDocument.Parse(expected);
        var port = schema
            .RootElement.GetProperty("properties")
            .GetProperty("listeners")
            .GetProperty("items")
            .GetProperty("properties")
            .GetProperty("port");
        Assert.Equal(65535, port.GetProperty("maximum").GetInt32());
    }

    [Fact]
    public void Sample_file_changes_no_default()
    {
        var text = File.ReadAllText(Path.Combine(Repository.Root, "broker.yaml"));

        var sample = BrokerConfiguration.Parse("broker.yaml", text, [], []);

        Assert.Empty(sample.Lines());
        Assert.Equal(JsonSerializer.Serialize(new BrokerOptions()), JsonSerializer.Serialize(sample.Options));
        Assert.Empty(sample.Warnings);
    }

    internal static void Rewrite(string path, string text)
    {
        if (Environment.GetEnvironmentVariable("RAFTLOG_REWRITE") == "1")
            File.WriteAllText(path, text);
    }
}
