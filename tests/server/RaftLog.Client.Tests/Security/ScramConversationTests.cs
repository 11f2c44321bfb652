using System.Security.Cryptography;
using System.Text;
using RaftLog.Client.Connections.Security;

namespace RaftLog.Client.Tests.Security;

/// <summary>The example exchange of RFC 7677 §3.</summary>
public class ScramConversationTests
{
    private const string ServerFirst =
        "r=rOprNGfwEbeRWgbNEkqO%hvYDpWUa2RaTCAfuxFIlj)hNlF$k0,s=W22ZaJ0SNY7soEsUEjb6gQ==,i=4096";

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Fact]
    public async Task The_client_proves_its_password_and_trusts_a_server_that_proves_it_too()
    {
        var conversation = Begin("user");

        Assert.Equal("n,,n=user,r=rOprNGfwEbeRWgbNEkqO", Encoding.UTF8.GetString(await conversation.BeginAsync(Ct)));
        Assert.Equal(
            "c=biws,r=rOprNGfwEbeRWgbNEkqO%hvYDpWUa2RaTCAfuxFIlj)hNlF$k0,p=dHzbZapWIk4jUhN+Ute9ytag9zjfMHgsqmmiz7AndVQ=",
            Encoding.UTF8.GetString(conversation.EvaluateChallenge(Encoding.UTF8.GetBytes(ServerFirst))!)
        );
        Assert.Null(conversation.EvaluateChallenge("v=6rriTRBi23WpRR/wtup+mMhUZUn/dB5nLTJRsjl95G4="u8));
    }

    [Theory]
    [InlineData("v=7rriTRBi23WpRR/wtup+mMhUZUn/dB5nLTJRsjl95G4=")]
    [InlineData("v=")]
    [InlineData("")]
    [InlineData("e=other-error")]
    public void A_server_that_cannot_prove_the_password_is_not_trusted(string final)
    {
        var conversation = Begin("user");
        conversation.EvaluateChallenge(Encoding.UTF8.GetBytes(ServerFirst));

        var rejection = Assert.Throws<SaslException>(() =>
            conversation.EvaluateChallenge(Encoding.UTF8.GetBytes(final))
        );

        Assert.Contains("impostor", rejection.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("")]
    [InlineData("r=another,s=W22ZaJ0SNY7soEsUEjb6gQ==,i=4096")]
    [InlineData("r=rOprNGfwEbeRWgbNEkqO,s=W22ZaJ0SNY7soEsUEjb6gQ==,i=4096")]
    [InlineData("r=rOprNGfwEbeRWgbNEkqOx,s=?,i=4096")]
    [InlineData("r=rOprNGfwEbeRWgbNEkqOx,s=W22ZaJ0SNY7soEsUEjb6gQ==,i=1")]
    [InlineData("r=rOprNGfwEbeRWgbNEkqOx,s=W22ZaJ0SNY7soEsUEjb6gQ==,i=2000000000")]
    public void A_malformed_challenge_or_an_out_of_range_iteration_count_gets_no_proof(string serverFirst) =>
        Assert.Throws<SaslException>(() => Begin("user").EvaluateChallenge(Encoding.UTF8.GetBytes(serverFirst)));

    [Fact]
    public async Task Commas_in_a_name_are_escaped() =>
        Assert.StartsWith(
            "n,,n=a=2Cb=3Dc,r=",
            Encoding.UTF8.GetString(await Begin("a,b=c").BeginAsync(Ct)),
            StringComparison.Ordinal
        );

    [Fact]
    public void A_salted_password_is_reused_only_for_the_same_inputs()
    {
        (HashAlgorithmName Hash, string Password, byte[] Salt, int Iterations)[] inputs =
        [
            (HashAlgorithmName.SHA256, "pencil", [1], 1),
            (HashAlgorithmName.SHA512, "pencil", [1], 1),
            (HashAlgorithmName.SHA512, "pen", [1], 1),
            (HashAlgorithmName.SHA512, "pen", [2], 1),
            (HashAlgorithmName.SHA512, "pen", [2], 2),
        ];
        var cache = new SaltedPasswordCache();

        foreach (var (hash, password, salt, iterations) in inputs)
        {
            var salted = cache.Get(hash, password, salt, iterations);

            Assert.Equal(Rfc2898DeriveBytes.Pbkdf2(password, salt, iterations, hash, salted.Length), salted.ToArray());
            Assert.True(salted.Equals(cache.Get(hash, password, [.. salt], iterations)), "derived again");
        }
    }

    private static ScramConversation Begin(string username) =>
        new("SCRAM-SHA-256", HashAlgorithmName.SHA256, username, "pencil", "rOprNGfwEbeRWgbNEkqO", new());
}
