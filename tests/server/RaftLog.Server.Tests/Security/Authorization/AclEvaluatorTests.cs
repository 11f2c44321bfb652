using System.Collections.Immutable;
using System.Net;
using RaftLog.Admin;
using RaftLog.Coordination.Metadata;
using RaftLog.Protocol;

namespace RaftLog.Server.Tests.Security.Authorization;

public class AclEvaluatorTests
{
    private const string Alice = "User:alice";

    private static readonly StandardAcl Rule = new(
        Alice,
        AclResource.Topic,
        AclPattern.Literal,
        "orders",
        "*",
        AclOperation.Read,
        AclPermission.Allow
    );

    [Fact]
    public void Without_an_ACL_nothing_is_allowed()
    {
        Assert.False(Allows([], "orders"));
        Assert.False(Allows([Rule], "orders-2"));
        Assert.False(Allows([Rule with { Resource = AclResource.Group }], "orders"));
        Assert.False(Allows([Rule with { Principal = "User:bob" }], "orders"));
        Assert.True(Allows([Rule], "orders"));
    }

    [Theory]
    [InlineData(AclPattern.Literal, "orders", Alice)]
    [InlineData(AclPattern.Literal, "*", Alice)]
    [InlineData(AclPattern.Prefixed, "ord", StandardAcl.WildcardPrincipal)]
    [InlineData(AclPattern.Literal, "*", StandardAcl.WildcardPrincipal)]
    public void A_deny_ACL_overrides_all_allow_ACLs(AclPattern pattern, string name, string principal)
    {
        var deny = Rule with { Permission = AclPermission.Deny, Pattern = pattern, Name = name, Principal = principal };

        Assert.False(
            Allows([Rule, Rule with { Name = "*" }, Rule with { Pattern = AclPattern.Prefixed }, deny], "orders")
        );
    }

    [Theory]
    [InlineData(AclOperation.Read, AclOperation.Describe, true)]
    [InlineData(AclOperation.Write, AclOperation.Describe, true)]
    [InlineData(AclOperation.Delete, AclOperation.Describe, true)]
    [InlineData(AclOperation.Alter, AclOperation.Describe, true)]
    [InlineData(AclOperation.AlterConfigs, AclOperation.DescribeConfigs, true)]
    [InlineData(AclOperation.All, AclOperation.Write, true)]
    [InlineData(AclOperation.AlterConfigs, AclOperation.Describe, false)]
    [InlineData(AclOperation.Create, AclOperation.Describe, false)]
    [InlineData(AclOperation.Describe, AclOperation.Read, false)]
    public void Permission_to_change_implies_permission_to_describe(
        AclOperation allowed,
        AclOperation asked,
        bool expected
    )
    {
        Assert.Equal(expected, Allows([Rule with { Operation = allowed }], "orders", asked));
    }

    [Fact]
    public void Denying_a_change_does_not_deny_describe()
    {
        var deny = Rule with { Permission = AclPermission.Deny, Operation = AclOperation.Write };

        Assert.True(Allows([Rule, deny], "orders", AclOperation.Describe));
    }

    [Theory]
    [InlineData("10.1.2.3", "10.1.2.3", true)]
    [InlineData("10.1.2.3", "::ffff:10.1.2.3", true)]
    [InlineData("::ffff:10.1.2.3", "10.1.2.3", true)]
    [InlineData("0:0:0:0:0:0:0:1", "::1", true)]
    [InlineData("2001:db8:0:0:0:0:0:A", "2001:db8::a", true)]
    [InlineData("fe80::1", "fe80::1%3", true)]
    [InlineData("10.1.2.3", "10.1.2.4", false)]
    [InlineData("node1.example", "10.1.2.3", false)]
    [InlineData("010.1.2.3", "8.1.2.3", false)]
    public void Hosts_are_compared_as_addresses(string host, string client, bool expected)
    {
        Assert.Equal(
            expected,
            new AclEvaluator(
                Sorted([Rule with { Host = host }]),
                Alice,
                IPAddress.Parse(client),
                AclOperation.Read,
                AclResource.Topic
            ).Allows("orders")
        );
    }

    [Theory]
    [InlineData("literal orders", "", true)]
    [InlineData("literal orders", "literal orders", false)]
    [InlineData("literal orders", "prefixed ord", false)]
    [InlineData("literal orders", "literal *", false)]
    [InlineData("literal orders", "literal bills", true)]
    [InlineData("prefixed ord", "literal ord", true)]
    [InlineData("prefixed ord", "prefixed orders", true)]
    [InlineData("prefixed ord", "prefixed ord", false)]
    [InlineData("prefixed ord", "prefixed o", false)]
    [InlineData("literal *", "prefixed ord", true)]
    [InlineData("literal *", "literal *", false)]
    public void Some_resource_is_allowed_unless_deny_ACLs_cover_all_allowed_resources(
        string allowed,
        string denied,
        bool expected
    )
    {
        var rules = Sorted([.. RulesOf(allowed, AclPermission.Allow), .. RulesOf(denied, AclPermission.Deny)]);

        Assert.Equal(
            expected,
            new AclEvaluator(rules, Alice, IPAddress.Loopback, AclOperation.Read, AclResource.Topic).AllowsAny()
        );
    }

    /// <summary>
    /// Compares the evaluator with a linear scan. The ACLs use few names and values, so that most overlap.
    /// </summary>
    [Fact]
    public void The_lookup_agrees_with_a_linear_scan_of_all_ACLs()
    {
        const int Seed = 20_261;
        var random = new Random(Seed);
        var cases = RandomRuns.Scale(4000);
        var (allowed, some) = (0, 0);
        for (var i = 0; i < cases; i++)
        {
            StandardAcl[] rules = [.. Enumerable.Range(0, random.Next(12)).Select(_ => RandomRule(random))];
            var (principal, host) = (Pick(random, Principals), Pick(random, Addresses));
            var (operation, resource, name) = (Pick(random, Operations), Pick(random, Resources), NameOf(random, 5));
            var search = new AclEvaluator(Sorted(rules), principal, IPAddress.Parse(host), operation, resource);
            var oracle = new ReferenceAclEvaluator(rules, principal, host, operation, resource);

            Assert.True(
                oracle.Allows(name) == search.Allows(name),
                $"case {i} of seed {Seed}: {principal} {host} {operation} {resource} '{name}' with\n{string.Join('\n', rules.AsEnumerable())}"
            );
            Assert.True(
                oracle.AllowsSome() == search.AllowsAny(),
                $"case {i} of seed {Seed}: {principal} {host} {operation} some {resource} with\n{string.Join('\n', rules.AsEnumerable())}"
            );
            if (search.Allows(name))
                allowed++;
            if (search.AllowsAny())
                some++;
        }

        Assert.InRange(allowed, cases / 20, cases - (cases / 20));
        Assert.InRange(some, cases / 20, cases - (cases / 20));
    }

    private static readonly string[] Principals = [Alice, "User:bob"];
    private static readonly string[] Addresses = ["10.0.0.1", "10.0.0.2"];
    private static readonly AclOperation[] Operations = [AclOperation.Read, AclOperation.Write, AclOperation.Describe];
    private static readonly AclResource[] Resources = [AclResource.Topic, AclResource.Group];

    private static StandardAcl RandomRule(Random random)
    {
        var pattern = random.Next(2) == 0 ? AclPattern.Literal : AclPattern.Prefixed;
        return new StandardAcl(
            Pick(random, [.. Principals, StandardAcl.WildcardPrincipal]),
            Pick(random, Resources),
            pattern,
            random.Next(6) == 0 ? "*" : NameOf(random, 4),
            Pick(random, [.. Addresses, "*", "*"]),
            Pick(random, [.. Operations, AclOperation.All]),
            random.Next(4) == 0 ? AclPermission.Deny : AclPermission.Allow
        );
    }

    private static string NameOf(Random random, int charsMax) =>
        string.Concat(Enumerable.Range(0, random.Next(1, charsMax + 1)).Select(_ => Pick(random, ["a", "b"])));

    private static T Pick<T>(Random random, T[] values) => values[random.Next(values.Length)];

    private static ImmutableSortedSet<StandardAcl> Sorted(IEnumerable<StandardAcl> rules) =>
        rules.ToImmutableSortedSet(StandardAcl.Order);

    private static IEnumerable<StandardAcl> RulesOf(string words, AclPermission permission) =>
        words.Length == 0
            ? []
            :
            [
                Rule with
                {
                    Permission = permission,
                    Pattern = words[0] == 'l' ? AclPattern.Literal : AclPattern.Prefixed,
                    Name = words.Split(' ')[1],
                },
            ];

    private static bool Allows(
        IEnumerable<StandardAcl> rules,
        string name,
        AclOperation operation = AclOperation.Read
    ) => new AclEvaluator(Sorted(rules), Alice, IPAddress.Loopback, operation, AclResource.Topic).Allows(name);
}
