using System.Net;
using RaftLog.Protocol;
using RaftLog.Protocol.Messages;
using RaftLog.Server.Configuration;
using RaftLog.Server.Tests.KafkaApi.Handlers.Admin;
using RaftLog.Testing;
using RaftLog.TestKit.Brokers;
using RaftLog.TestKit.Processes;

namespace RaftLog.Server.Tests.Security.Authorization;

/// <summary>A broker with authentication and authorization, one super user and many ordinary users.</summary>
internal abstract class SecuredBroker : IAsyncDisposable
{
    private const string SuperUser = "admin";
    private const string Password = "the-same-for-all";

    /// <summary>The address of the SASL listener.</summary>
    internal IPEndPoint Address { get; private protected set; } = new(IPAddress.None, 0);

    /// <summary>The users' names.</summary>
    internal static IReadOnlyList<string> Users { get; } =
    [.. Enumerable.Range(0, 250).Select(static i => $"user-{i}")];

    internal static async Task<SecuredBroker> StartAsync() => await InProcess.CreateAsync();

    /// <summary>Starts Apache Kafka, or skips the test if it is not installed.</summary>
    internal static Task<SecuredBroker> StartKafkaAsync() => ApacheKafka.CreateAsync(KafkaInstallation.Require());

    public abstract ValueTask DisposeAsync();

    internal Task<RawClient> ConnectAsync() => ConnectAsync(SuperUser);

    internal async Task<RawClient> ConnectAsync(string user)
    {
        var client = await RawClient.ConnectAsync(Address);
        await client.LogInAsync(user, Password);
        return client;
    }

    /// <summary>RaftLog, in this process.</summary>
    private sealed class InProcess(EmbeddedBroker broker) : SecuredBroker
    {
        internal static async Task<SecuredBroker> CreateAsync()
        {
            var broker = await EmbeddedBroker.StartAsync(
                new()
                {
                    Alter = static options =>
                    {
                        options.Listeners[0].Security = ListenerSecurity.SaslPlaintext;
                        options.Listeners[0].Sasl.Mechanisms = [ListenerSaslMechanism.Plain];
                        options.Security.Authorizer = AuthorizerKind.Acl;
                        options.Security.Administrator = new() { Name = SuperUser, Password = Password };
                    },
                },
                TestContext.Current.CancellationToken
            );
            var guarded = new InProcess(broker) { Address = broker.KafkaEndpoint };
            using var admin = await guarded.ConnectAsync();
            var users = new AlterUserScramCredentialsRequest
            {
                Upsertions = [.. Users.Select(static user => AdminRequests.Upsertion(user, 1, Password))],
            };
            Assert.Empty(
                ResponseInspector.ErrorsIn(await admin.RoundTripAsync(ApiKey.AlterUserScramCredentials, users, 0))
            );
            return guarded;
        }

        public override ValueTask DisposeAsync() => broker.DisposeAsync();
    }

    /// <summary>Apache Kafka, in a child process.</summary>
    private sealed class ApacheKafka(KafkaProcess process) : SecuredBroker
    {
        internal static async Task<SecuredBroker> CreateAsync(KafkaInstallation kafka)
        {
            var guarded = new ApacheKafka(new KafkaProcess(kafka))
            {
                Address = new(IPAddress.Loopback, FreePorts.Take()),
            };
            try
            {
                await guarded.StartBrokerAsync();
                return guarded;
            }
            catch
            {
                await guarded.DisposeAsync();
                throw;
            }
        }

        public override ValueTask DisposeAsync()
        {
            process.Dispose();
            return ValueTask.CompletedTask;
        }

        private async Task StartBrokerAsync()
        {
            var users = string.Concat(Users.Append(SuperUser).Select(static user => $" user_{user}=\"{Password}\""));
            await process.StartAsync(
                $"LOGIN://{Address}",
                [
                    $"advertised.listeners=LOGIN://{Address}",
                    "listener.security.protocol.map=LOGIN:SASL_PLAINTEXT,CONTROLLER:SASL_PLAINTEXT",
                    "inter.broker.listener.name=LOGIN",
                    "sasl.enabled.mechanisms=PLAIN",
                    "sasl.mechanism.inter.broker.protocol=PLAIN",
                    "sasl.mechanism.controller.protocol=PLAIN",
                    .. new[] { "login", "controller" }.Select(name =>
                        $"listener.name.{name}.plain.sasl.jaas.config=org.apache.kafka.common.security.plain.PlainLoginModule required"
                        + $" username=\"{SuperUser}\" password=\"{Password}\"{users};"
                    ),
                    "authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer",
                    $"super.users=User:{SuperUser}",
                    "offsets.topic.num.partitions=1",
                    "group.initial.rebalance.delay.ms=0",
                ]
            );
        }
    }
}
