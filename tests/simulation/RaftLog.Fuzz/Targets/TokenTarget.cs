using System.Buffers.Text;
using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using Microsoft.Extensions.Logging.Abstractions;
using RaftLog.Fuzz.Mutation;
using RaftLog.Server.Configuration;
using RaftLog.Server.Security.Authentication;

namespace RaftLog.Fuzz.Targets;

/// <summary>
/// Fuzzes OAUTHBEARER authentication. A mutated message is rarely valid Base64, so the JWT header and claims are also
/// mutated before encoding. The token then keeps the original signature (a forgery), or the issuer signs it again.
/// </summary>
internal sealed class TokenTarget : FuzzTarget, IKeySource
{
    private const string User = "alice";
    private static readonly byte[] Header = """{"alg":"ES256","kid":"1","typ":"JWT"}"""u8.ToArray();
    private static readonly byte[] Claims =
        """{"iss":"issuer","aud":["other","raftlog"],"sub":"alice","nbf":1000000000,"exp":9000000000}"""u8.ToArray();

    private ECParameters _key;
    private long _known;
    private long _refused;

    private enum Change
    {
        None,
        Message,
        ByForger,
        ByIssuer,
    }

    public override string Name => "tokens";

    public override string Summary => "the messages of OAUTHBEARER";

    TimeSpan IKeySource.RefreshInterval => TimeSpan.FromDays(1);

    TimeSpan IKeySource.RefreshIntervalMin => TimeSpan.FromDays(1);

    private string Keys =>
        $$"""{"keys":[{"kty":"EC","crv":"P-256","use":"sig","kid":"1","x":"{{Encode(_key.Q.X)}}","y":"{{Encode(_key.Q.Y)}}"}]}""";

    Task<string> IKeySource.ReadAsync(CancellationToken cancellationToken) => Task.FromResult(Keys);

    public override void Prepare(ulong seed)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        _key = key.ExportParameters(includePrivateParameters: true);
    }

    public override FuzzWorker CreateWorker() =>
        new Worker(
            OAuthTokenValidator.Of(
                new ListenerOAuthOptions { Issuer = "issuer", Audience = "raftlog" },
                this,
                Keys,
                TimeProvider.System,
                NullLogger.Instance
            ),
            ECDsa.Create(_key)
        );

    public override void Collect(FuzzWorker worker)
    {
        _known += ((Worker)worker).Known;
        _refused += ((Worker)worker).Refused;
    }

    public override string Describe() =>
        string.Create(CultureInfo.InvariantCulture, $"{_known} got in, {_refused} did not");

    public override IEnumerable<FuzzCheck> Judge(long executions) =>
        [new("some get in, and some do not", _known > 0 && _refused > 0, Describe())];

    private static string Encode(ReadOnlySpan<byte> bytes) => Base64Url.EncodeToString(bytes);

    private sealed class Worker(OAuthTokenValidator rules, ECDsa key) : FuzzWorker
    {
        private static readonly string Original = $"{Encode(Header)}.{Encode(Claims)}";

        private readonly FuzzBuffer _buffer = new();

        public long Known { get; private set; }

        public long Refused { get; private set; }

        public override void Execute(FuzzRandom random)
        {
            var change = (Change)random.Next(4);
            var content = Original;
            if (change is Change.ByForger or Change.ByIssuer)
                content = random.OneIn(2)
                    ? $"{Encode(Changed(Header, random))}.{Encode(Claims)}"
                    : $"{Encode(Header)}.{Encode(Changed(Claims, random))}";
            var signature = key.SignData(
                Encoding.ASCII.GetBytes(change == Change.ByIssuer ? content : Original),
                HashAlgorithmName.SHA256
            );
            var message = Encoding.ASCII.GetBytes(
                $"n,,\u0001auth=Bearer {content}.{Encode(signature)}\u0001trace=7\u0001\u0001"
            );
            if (change == Change.Message)
                Changed(message, random);
            else
                _buffer.Load(message);

            var end = new OAuthBearerExchange(rules).NextAsync(_buffer.Memory).AsTask().GetAwaiter().GetResult();

            if (end.User is null)
                Refused++;
            else
                Known++;
            OracleException.Require(
                end.User == User || change != Change.None,
                $"the issuer's token was refused: {end.Failure}"
            );
            OracleException.Require(
                end.User is null || change == Change.ByIssuer || (end.User == User && content == Original),
                $"a forger got in as '{end.User}'"
            );
        }

        public override string DescribeInput() => Hex(_buffer.Span);

        private ReadOnlySpan<byte> Changed(byte[] original, FuzzRandom random)
        {
            _buffer.Load(original);
            new Mutator(random, _buffer).Mutate(0, [], original);
            return _buffer.Span;
        }
    }
}
