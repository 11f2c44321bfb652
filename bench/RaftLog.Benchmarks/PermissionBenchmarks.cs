using System.Collections.Immutable;
using System.Net;
using BenchmarkDotNet.Attributes;
using RaftLog.Admin;
using RaftLog.Coordination.Metadata;
using RaftLog.Protocol;
using RaftLog.Protocol.Messages;
using RaftLog.Server.KafkaApi.Forwarding;
using RaftLog.Server.KafkaApi.Requests;
using RaftLog.Server.Security;
using RaftLog.Server.Security.Authorization;

namespace RaftLog.Benchmarks;

/// <summary>
/// Authorization cost per topic of a produce or fetch: usually cached, and uncached after an ACL change.
/// </summary>
[MemoryDiagnoser]
public class PermissionBenchmarks
{
    private const string Topic = "europe.orders.confirmed-7";
    private static readonly string[] Topics =
    [
        Topic,
        "europe.orders.confirmed-8",
        "europe.orders.confirmed-9",
        "europe.orders.confirmed-10",
    ];
    private AclAuthorizer _authorizer = new(static () => [], []);
    private RequestContext? _context;
    private ImmutableSortedSet<StandardAcl> _rules = [];

    /// <summary>ACLs in the cluster. Half apply to the client, and half of those are prefixed.</summary>
    [Params(10, 10_000)]
    public int Rules { get; set; }

    [GlobalSetup]
    public void Fill()
    {
        var rules = Enumerable
            .Range(0, Rules)
            .Select(static i => new StandardAcl(
                $"User:client-{(i % 2 == 0 ? 0 : i)}",
                AclResource.Topic,
                i % 4 == 0 ? AclPattern.Prefixed : AclPattern.Literal,
                $"europe.orders.confirmed-{i}",
                StandardAcl.AnyHost,
                AclOperation.Read,
                AclPermission.Allow
            ));
        _rules = rules
            .Append(
                new(
                    "User:client-0",
                    AclResource.Topic,
                    AclPattern.Prefixed,
                    "europe.",
                    StandardAcl.AnyHost,
                    AclOperation.Read,
                    AclPermission.Allow
                )
            )
            .ToImmutableSortedSet(StandardAcl.Order);
        _authorizer = new AclAuthorizer(() => _rules, ["User:admin"]);
        var client = new ClientIdentity("external", new IPEndPoint(IPAddress.Loopback, 1))
        {
            Principal = "User:client-0",
        };
        _context = new RequestContext(new LocalRequest(), client, new RequestHeader(), TimeProvider.System);
    }

    /// <summary>An authorization check that the connection has cached.</summary>
    [Benchmark(Baseline = true)]
    public bool Known() => _authorizer.Allows(_context!, AclOperation.Read, AclResource.Topic, Topic); // from setup

    /// <summary>The checks for a fetch of sixteen partitions of four topics.</summary>
    [Benchmark]
    public int Fetch()
    {
        var allowed = 0;
        // The setup has assigned _context.
        for (var i = 0; i < 16; i++)
            allowed += _authorizer.Allows(_context!, AclOperation.Read, AclResource.Topic, Topics[i / 4]) ? 1 : 0;
        return allowed;
    }

    /// <summary>An uncached authorization check.</summary>
    [Benchmark]
    public bool New() =>
        new AclEvaluator(_rules, "User:client-0", IPAddress.Loopback, AclOperation.Read, AclResource.Topic).Allows(
            Topic
        );
}
