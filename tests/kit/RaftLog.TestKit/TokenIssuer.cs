using System.Buffers.Text;
using System.Security.Cryptography;
using System.Text;

namespace RaftLog.TestKit;

/// <summary>Signs ES256 tokens (RFC 7519), and keeps its public key in a JWKS file.</summary>
internal sealed class TokenIssuer : IDisposable
{
    internal const string Audience = "raftlog";

    private readonly ECDsa _key = ECDsa.Create(ECCurve.NamedCurves.nistP256);

    internal TokenIssuer()
    {
        var point = _key.ExportParameters(includePrivateParameters: false).Q;
        var (x, y) = (Base64Url.EncodeToString(point.X), Base64Url.EncodeToString(point.Y));
        File.WriteAllText(JwksFile, $$"""{"keys":[{"kty":"EC","crv":"P-256","use":"sig","x":"{{x}}","y":"{{y}}"}]}""");
    }

    internal string Name { get; } = $"urn:issuer:{Guid.NewGuid()}";

    internal string JwksFile { get; } = Path.GetTempFileName();

    /// <summary><paramref name="more"/> has further claims as JSON members, each after a comma.</summary>
    internal string TokenFor(string user, string audience = Audience, int lifetimeSeconds = 3600, string more = "")
    {
        var expiry = DateTimeOffset.UtcNow.ToUnixTimeSeconds() + lifetimeSeconds;
        var claims = $$"""{"iss":"{{Name}}","aud":"{{audience}}","sub":"{{user}}","exp":{{expiry}}{{more}}}""";
        var header = Base64Url.EncodeToString("""{"alg":"ES256"}"""u8);
        var content = $"{header}.{Base64Url.EncodeToString(Encoding.UTF8.GetBytes(claims))}";
        var signature = _key.SignData(Encoding.UTF8.GetBytes(content), HashAlgorithmName.SHA256);
        return $"{content}.{Base64Url.EncodeToString(signature)}";
    }

    public void Dispose()
    {
        _key.Dispose();
        File.Delete(JwksFile);
    }
}
