using System.Text;
using Microsoft.Extensions.Logging.Abstractions;
using RaftLog.Server.Configuration;
using RaftLog.Server.Security;

namespace RaftLog.Server.Tests.Configuration;

/// <summary>Text encodings of configuration files.</summary>
public sealed class ConfigurationEncodingTests : IDisposable
{
    private const string Yaml = "# für Zürich\nnode:\n  id: 7\ncluster:\n  name: Zürich\n";

    private readonly string _file = Path.GetTempFileName();

    public static TheoryData<string> Encodings => ["utf-8", "utf-16", "utf-16BE", "utf-32", "utf-32BE"];

    public void Dispose() => File.Delete(_file);

    [Theory]
    [MemberData(nameof(Encodings))]
    public void A_byte_order_mark_selects_the_encoding_and_is_stripped(string name)
    {
        var encoding = Encoding.GetEncoding(name);
        foreach (var text in (string[])[Yaml, Yaml.ReplaceLineEndings("\r\n")])
        {
            var configuration = Read([.. encoding.GetPreamble(), .. encoding.GetBytes(text)]);

            Assert.Empty(configuration.Errors);
            Assert.Equal((7, "Zürich"), (configuration.Options.Node.Id, configuration.Options.Cluster.Name));
        }
    }

    [Theory]
    [InlineData("cluster:\n  name: Zürich\n", 2, 10)]
    [InlineData("# für Zürich\ncluster:\n  name: a # für Zürich\n  displayName: 'Zürich'\n", 4, 18)]
    [InlineData("# für Zürich 😀\r\ncluster:\r\n  name: 😀 Zürich\r\n", 3, 13)]
    [InlineData("clüster:\n  name: a\n", 1, 3)]
    [InlineData("cluster: { name: \"a\", zürich: 1 }\n", 1, 24)]
    [InlineData("cluster:\n  name: |\n    a\n    ü\n", 4, 5)]
    public void Keys_and_values_that_are_not_UTF_8_are_reported_with_their_location_and_what_to_do(
        string yaml,
        int line,
        int column
    )
    {
        var configuration = Read(Latin(yaml));

        Assert.Equal(
            [
                $"{_file}:{line}:{column}: the byte 0xFC is not UTF-8 (in Windows-1252 it is 'ü'); save the file as UTF-8",
            ],
            configuration.Lines()
        );
    }

    [Fact]
    public void Comments_may_be_in_any_encoding()
    {
        var configuration = Read(Latin("# für Zürich\nnode: # für\n  id: 7 # für\n# ü\ncluster:\n  name: \"a\" # ü"));

        Assert.Empty(configuration.Errors);
        Assert.Equal((7, "a"), (configuration.Options.Node.Id, configuration.Options.Cluster.Name));
    }

    [Fact]
    public void UTF_16_without_a_mark_or_cut_off_is_reported()
    {
        var unmarked = Read(Encoding.Unicode.GetBytes(Yaml));
        Assert.Equal(
            [$"{_file}:1:1: every second byte is zero, as in UTF-16 without a byte order mark; save the file as UTF-8"],
            unmarked.Lines()
        );

        var cut = Read([.. Encoding.Unicode.GetPreamble(), .. Encoding.Unicode.GetBytes(Yaml), 7]);
        Assert.Equal(
            [$"{_file}:1:1: has a utf-16 byte order mark but is not valid utf-16; save the file as UTF-8"],
            cut.Lines()
        );
    }

    [Fact]
    public void A_secret_is_the_same_however_its_file_was_saved()
    {
        const string Secret = "correct horse battery staple";
        File.WriteAllText(_file, Secret);
        var expected = Read();

        foreach (var encoding in (Encoding[])[Encoding.UTF8, Encoding.Unicode, Encoding.BigEndianUnicode])
        {
            File.WriteAllBytes(_file, [.. encoding.GetPreamble(), .. encoding.GetBytes(Secret + "\r\n")]);
            Assert.Equal(expected, Read());
        }

        byte[] Read() => new ClusterSecret(_file, TimeSpan.Zero, TimeProvider.System, NullLogger.Instance).Valid[0];
    }

    /// <summary>
    /// Encodes the umlaut as Latin-1, and characters outside Latin-1 as UTF-8, as in a file saved by different editors.
    /// </summary>
    private static byte[] Latin(string text) =>
        [
            .. text.Split('ü')
                .SelectMany(
                    static (part, i) => i == 0 ? Encoding.UTF8.GetBytes(part) : [0xfc, .. Encoding.UTF8.GetBytes(part)]
                ),
        ];

    private BrokerConfiguration Read(byte[] content)
    {
        File.WriteAllBytes(_file, content);
        return BrokerConfiguration.Load(_file, [], []);
    }
}
