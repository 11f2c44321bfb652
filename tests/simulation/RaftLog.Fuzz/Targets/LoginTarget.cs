using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using RaftLog.Configs;
using RaftLog.Coordination.Metadata;
using RaftLog.Coordination.Metadata.Records;
using RaftLog.Fuzz.Mutation;
using RaftLog.Primitives;
using RaftLog.Server.Security.Authentication;
using RaftLog.Simulation.Wire;

namespace RaftLog.Fuzz.Targets;

/// <summary>Fuzzes SASL authentication with complete exchanges in which some tokens are mutated.</summary>
internal sealed class LoginTarget : FuzzTarget
{
    private const string Password = "alice's, own = secret";
    private const string OtherPassword = "a guess";
    private static readonly string[] Names = ["alice", "a,b=c", "nobody", "\u00fcn\u00efc\u00f6de"];

    private readonly MetadataMachine _machine = new(new(new NodeId(1), StaticConfigs.Empty));
    private long _known;
    private long _refused;

    public override string Name => "logins";

    public override string Summary => "the tokens of PLAIN and SCRAM";

    /// <summary>
    /// Creates credentials for all names but one. Uses a single SCRAM iteration, to maximize executions per second.
    /// </summary>
    public override void Prepare(ulong seed)
    {
        foreach (var name in Names.Where(static name => name != "nobody"))
        {
            foreach (var mechanism in (ScramMechanism[])[ScramMechanism.Sha256, ScramMechanism.Sha512])
            {
                var credential = ScramKeys.OfPassword(
                    mechanism,
                    Encoding.UTF8.GetBytes(Password),
                    [.. "salt"u8],
                    iterations: 1
                );
                _machine.Replay(new SetScramCredentialRecord(name, mechanism, credential));
            }
        }
    }

    public override FuzzWorker CreateWorker() => new Worker(new UserDirectory(() => _machine.Image));

    public override void Collect(FuzzWorker worker)
    {
        _known += ((Worker)worker).Known;
        _refused += ((Worker)worker).Refused;
    }

    public override string Describe() =>
        string.Create(CultureInfo.InvariantCulture, $"{_known} got in, {_refused} did not");

    public override IEnumerable<FuzzCheck> Judge(long executions)
    {
        yield return new FuzzCheck("some get in, and some do not", _known > 0 && _refused > 0, Describe());
    }

    private sealed class Worker(UserDirectory users) : FuzzWorker
    {
        private readonly FuzzBuffer _buffer = new();
        private readonly StringBuilder _said = new();
        private AllocationOracle _allocation;

        public long Known { get; private set; }

        public long Refused { get; private set; }

        public override void Execute(FuzzRandom random)
        {
            _said.Clear();
            var name = Names[random.Next(Names.Length)];
            var knowsPassword = random.OneIn(2);
            var password = knowsPassword ? Password : OtherPassword;
            var isChanged = false;
            var end = random.Next(3) switch
            {
                0 => Say(
                    new PlainExchange(users, static check => Task.FromResult(check())),
                    Encoding.UTF8.GetBytes($"\0{name}\0{password}")
                ),
                1 => Scram(ScramMechanism.Sha256, HashAlgorithmName.SHA256),
                _ => Scram(ScramMechanism.Sha512, HashAlgorithmName.SHA512),
            };
            var mayGetIn = knowsPassword && name != "nobody";
            if (end.User is null)
                Refused++;
            else
                Known++;
            OracleException.Require(
                end.User is null || mayGetIn,
                $"'{name}' got in as '{end.User}' without the password"
            );
            OracleException.Require(
                end.User == name || isChanged || !mayGetIn,
                $"'{name}' did not get in with the password: {end.Failure}"
            );

            SaslStep Scram(ScramMechanism mechanism, HashAlgorithmName hash)
            {
                var client = new ScramClient(hash, name, password);
                var exchange = new ScramExchange(users, mechanism, ownNonce: "more");
                var challenge = Say(exchange, Encoding.UTF8.GetBytes(client.First));
                return challenge.Failure is null
                    ? Say(exchange, Encoding.UTF8.GetBytes(client.Final(Encoding.UTF8.GetString(challenge.Token))))
                    : challenge;
            }

            SaslStep Say(ISaslExchange exchange, byte[] token)
            {
                _buffer.Load(token);
                if (random.OneIn(2))
                    new Mutator(random, _buffer).Mutate(0, [], token);
                isChanged |= !_buffer.Span.SequenceEqual(token);
                _said.Append(
                    CultureInfo.InvariantCulture,
                    $"{(_said.Length == 0 ? "" : ", then ")}{Hex(_buffer.Span)}"
                );
                _allocation.Begin();
                var step = exchange.NextAsync(_buffer.Memory).AsTask();
                OracleException.Require(step.IsCompleted, "the answer waits for something");
                OracleException.Require(
                    _allocation.IsWithinBound(_buffer.Length, out var allocated),
                    $"{allocated} bytes allocated for {_buffer.Length}"
                );
                return step.GetAwaiter().GetResult();
            }
        }

        public override string DescribeInput() => _said.ToString();
    }
}
