using RaftLog.Server.Configuration;
using RaftLog.Server.Security;

namespace RaftLog.Server.Tests.Configuration;

public class SecretsInErrorsTests
{
    private const string Secret = "wJalrXUtnFEMI";

    public static TheoryData<string> Values { get; } =
    [
        $"s3://AKIA:{Secret}/K7+x@bucket/prefix",
        $"https://user:{Secret}@host:9000",
        $"https://account.example/container?sv=1&sig={Secret}",
        $"DefaultEndpointsProtocol=https;AccountName=a;AccountKey={Secret}==",
        $"-----BEGIN PRIVATE KEY----- {Secret} -----END PRIVATE KEY-----",
    ];

    [Theory]
    [MemberData(nameof(Values))]
    public void No_key_quotes_a_credential_in_its_value(string value)
    {
        var keys = ConfigListing.Of(Load.Yaml("")).ConvertAll(static each => each.Key);

        Assert.Contains("tiering.url", keys);
        Assert.All(keys, key =>
        {
            var variable = $"RAFTLOG__{key.Replace(".", "__", StringComparison.Ordinal).ToUpperInvariant()}";
            string[] errors =
            [
                .. Load.Set($"{key}={value}").Lines(),
                .. Load.All("", new() { [variable] = value }).Lines(),
            ];
            Assert.DoesNotContain(Secret, string.Join('\n', errors), StringComparison.Ordinal);
        });
    }

    [Theory]
    [InlineData("tiering.url")]
    [InlineData("tiering.endpoint")]
    public void A_store_address_is_never_quoted(string key) =>
        Assert.DoesNotContain(
            Secret,
            Assert.Single(Load.Set($"{key}=AKIA:{Secret} x@host").Lines()),
            StringComparison.Ordinal
        );

    [Fact]
    public void A_setting_with_a_wrong_separator_is_not_quoted()
    {
        string?[] errors =
        [
            Assert.Single(Load.Set($"tiering.secretKey:{Secret}==").Lines()),
            Assert.Single(Load.All($"tiering: {{secretKey:{Secret}}}", []).Lines()),
            BrokerCommandLine.Parse(["--set", "tiering.secretKey", Secret]).Problem,
        ];

        Assert.All(errors, static error => Assert.DoesNotContain(Secret, error ?? Secret, StringComparison.Ordinal));
    }

    [Theory]
    [InlineData(Secret, false)]
    [InlineData($"{Secret}.2026", false)]
    [InlineData($"/{Secret}/K7MDENG+bPxRfiCY=", false)]
    [InlineData($"{Secret}.txt", true)]
    [InlineData($"/etc/no-such-folder/{Secret}", true)]
    public void A_missing_secret_file_is_named_only_if_the_value_looks_like_a_path(string path, bool isNamed) =>
        Assert.Equal(
            isNamed,
            Assert
                .Throws<BrokerStartException>(() => SecretFile.Read("key", path))
                .Message.Contains(Secret, StringComparison.Ordinal)
        );
}
