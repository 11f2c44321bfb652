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
    [InlineData("latin1", false, Yaml)]
    [InlineData("latin1", false, "# für Zürich\n")]
    [InlineData("latin1", true, Yaml)]
    [InlineData("utf-16", false, Yaml)]
    [InlineData("utf-16", false, "node:\n  id: 7\n")]
    public void A_file_that_is_not_UTF_8_is_reported_with_what_to_do(string encoding, bool hasUtf8Mark, string yaml)
    {
        var mark = hasUtf8Mark ? Encoding.UTF8.GetPreamble() : [];

        var configuration = Read([.. mark, .. Encoding.GetEncoding(encoding).GetBytes(yaml)]);

        Assert.Equal([$"{_file}: is not valid UTF-8 text; save the file as UTF-8"], configuration.Lines());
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

    private BrokerConfiguration Read(byte[] content)
    {
        File.WriteAllBytes(_file, content);
        return BrokerConfiguration.Load(_file, [], []);
    }
}
