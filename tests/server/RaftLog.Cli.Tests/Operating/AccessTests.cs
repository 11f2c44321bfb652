using System.Text;
using RaftLog.Protocol;

namespace RaftLog.Cli.Tests.Operating;

/// <summary>Users, ACLs and quotas.</summary>
public class AccessTests(LiveCluster live)
{
    [Fact]
    public async Task A_user_can_consume_while_its_consumer_ACLs_exist()
    {
        var scene = await CliScenario.SetAsync(live, hasGroup: false);
        var alice = await OperatorScenario.AliceAsync(scene);
        var read = scene.Own("bench consume orders");

        await scene.DoAsync("acl add --user alice --consumer --topic orders --group billing");
        await alice.DoAsync(read);
        var rules = await scene.DoAsync("acl list --user alice");
        await scene.DoAsync("acl remove --user alice --consumer --topic orders --group billing --yes");

        string[] expected =
        [
            "User:alice allow read topic orders literal *",
            "User:alice allow describe topic orders literal *",
            "User:alice allow read group billing literal *",
        ];
        Assert.Equal(expected.Select(scene.Own), rules.Rows[1..]);
        (await alice.RunAsync(read)).Fails(ExitCode.NotAuthorized);
    }

    [Fact]
    public async Task Check_names_the_group_whose_ACL_decides()
    {
        var scene = new CliScenario(live);
        await scene.DoAsync("acl add --user-group finance --operation read --topic orders --prefixed");
        var added = await scene.DoAsync("acl add --user-group interns --operation all --topic orders --deny --yes");
        Assert.Contains("does not stop a client that uses Kerberos", added.Error, StringComparison.Ordinal);
        const string Check = "acl check --user alice --operation read --topic orders";

        var allowed = await scene.DoAsync($"{Check} --user-group finance");
        var denied = (await scene.RunAsync($"{Check} --user-group finance --user-group interns")).Expect(
            ExitCode.Failed
        );

        Assert.Equal(scene.Own("read topic orders * allowed Group:finance orders prefixed"), allowed.Rows[1]);
        Assert.Equal(scene.Own("read topic orders * denied Group:interns orders literal"), denied.Rows[1]);
        Assert.Equal(scene.Own("read topic orders * denied - - -"), (await scene.RunAsync(Check)).Rows[1]);
    }

    [Fact]
    public async Task Check_names_the_hosts_for_which_its_result_differs()
    {
        var scene = new CliScenario(live);
        await scene.DoAsync("acl add --user alice --operation read --topic orders --host 10.0.0.7");
        await scene.DoAsync("acl add --user alice --operation write --topic orders --host 10.0.0.8");

        var denied = await scene.RunAsync("acl check --user alice --operation read --topic orders");

        Assert.Contains("differs for 10.0.0.7.", denied.Expect(ExitCode.Failed).Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Check_denies_all_operations_if_one_is_denied()
    {
        var scene = new CliScenario(live);
        await scene.DoAsync("acl add --user alice --operation all --topic orders");
        await scene.DoAsync("acl add --user alice --operation read --topic orders --deny --yes");

        var denied = await scene.RunAsync("acl check --user alice --operation all --topic orders");

        Assert.Contains(" denied ", denied.Expect(ExitCode.Failed).Rows[1], StringComparison.Ordinal);
    }

    [Fact]
    public async Task Check_allows_a_deletion_that_the_cluster_allows()
    {
        var scene = new CliScenario(live);
        await scene.DoAsync("acl add --user alice --operation delete --cluster --yes");
        await scene.DoAsync("acl add --user alice --operation all --topic orders --deny --yes");

        var allowed = await scene.DoAsync("acl check --user alice --operation delete --topic orders");

        Assert.Contains(" allowed ", allowed.Rows[1], StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_first_wildcard_ACL_of_an_open_cluster_warns()
    {
        await using var open = await LiveCluster.StartAsync(1, allowsEveryoneIfNoAcl: true);
        var shell = open.Administrator();

        var first = await shell.DoAsync("acl add --user alice --operation read --topic *");
        var second = await shell.DoAsync("acl add --user bob --operation read --topic *");

        Assert.Contains("the first ACL for every topic locks out", first.Error, StringComparison.Ordinal);
        Assert.DoesNotContain("locks out", second.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task List_shows_applicable_ACLs_and_remove_deletes_only_exact_matches()
    {
        var scene = new CliScenario(live);
        await scene.DoAsync("acl add --user alice --operation read --topic orders --prefixed");
        await scene.DoAsync(
            "acl add --user alice --operation DESCRIBE_CONFIGS --topic orders.eu --deny --host 127.0.0.2 --yes"
        );

        Assert.Equal(2, (await scene.DoAsync("acl list --user alice --topic orders.eu -o json")).Items.Length);
        (await scene.RunAsync("acl remove --user alice --topic orders.eu --yes")).Fails(ExitCode.NotFound);
        (await scene.RunAsync("acl remove --user alice")).Fails(ExitCode.UsageError, "--yes");
        await scene.DoAsync("acl remove --user alice --yes");

        Assert.Equal(
            scene.Own("User:alice deny describe-configs topic orders.eu literal 127.0.0.2"),
            (await scene.DoAsync("acl list --user alice")).Rows[1..].Single()
        );
    }

    [Fact]
    public async Task An_acl_that_never_matches_can_be_removed_by_its_host_and_operation()
    {
        var scene = new CliScenario(live);
        await live.Client.Admin.CreateAclsAsync(
            [new AclRule(scene.Own("User:alice"), AclOperation.Write, AclResource.Group, "g") { Host = "10.0.0.0/8" }],
            TestContext.Current.CancellationToken
        );

        await scene.DoAsync("acl remove --user alice --group g --operation write --host 10.0.0.0/8 --yes");

        Assert.Empty((await scene.DoAsync("acl list --user alice --group g -o json")).Items);
    }

    [Fact]
    public async Task A_star_in_a_group_name_is_accepted_with_a_hint_that_it_is_not_a_wildcard() =>
        Assert.Contains(
            "The * in eu* is not a wildcard",
            (
                await new CliScenario(live).DoAsync("acl add --user alice --operation read --group eu* --dry-run -q")
            ).Error,
            StringComparison.Ordinal
        );

    [Theory]
    [InlineData("acl add --topic t --producer", "--user is missing")]
    [InlineData("acl add --user u --topic t", "--producer, --consumer or --operation")]
    [InlineData("acl add --user u --topic t --consumer", "needs a --group")]
    [InlineData("acl add --user u --topic t --group g --producer", "No operation is specified for the group")]
    [InlineData("acl add --user u --group g --operation write", "Operation Write does not apply to a Group")]
    [InlineData("acl add --user u --topic t --operation raed", "one of all, read")]
    [InlineData("acl add --user u --topic t --producer --host 10.0.0.0/8", "an IP address")]
    [InlineData("acl add --user u --cluster --prefixed --operation alter", "--prefixed needs")]
    [InlineData("acl add --user u --topic eu.* --deny --operation all", "eu.* matches no topic")]
    [InlineData("acl add --user u --consumer --topic eu. --group * --prefixed", "Add the ACLs for * separately")]
    [InlineData("acl remove --yes", "Specify --user")]
    [InlineData("quota set producer_byte_rate=1", "Specify one of --user")]
    [InlineData("quota set --user u producer_byte_rate=fast", "bytes per second")]
    [InlineData("quota set --user u request_percentage=NaN", "a number above 0")]
    [InlineData("quota set --user u speed=1", "producer_byte_rate")]
    [InlineData("quota set --user u connection_creation_rate=1", "applies only to IP addresses")]
    [InlineData("quota set --user u --default-user request_percentage=1", "cannot be combined with --default-user")]
    [InlineData("quota set --user User:u request_percentage=1", "Omit the prefix")]
    [InlineData("quota set --client-id * request_percentage=1", "not a wildcard")]
    [InlineData("quota set --ip 10.1.2 connection_creation_rate=1", "not an IP address")]
    [InlineData("user add User:u", "Omit the prefix")]
    [InlineData("quota unset --user u --default-ip", "cannot be combined with a user")]
    public async Task Invalid_arguments_are_rejected_before_contacting_a_broker(string line, string why) =>
        (await live.WithoutBroker().RunAsync(line)).Fails(ExitCode.UsageError, why);

    [Theory]
    [InlineData("acl add --deny --operation all --topic t --user NAME")]
    [InlineData("acl add --deny --operation all --topic NAME --user u")]
    [InlineData("quota set request_percentage=1 --user NAME")]
    [InlineData("quota set request_percentage=1 --client-id NAME")]
    [InlineData("user add NAME")]
    public async Task A_name_from_a_Windows_text_file_is_rejected(string line)
    {
        foreach (var name in (string[])["bob\r", "\uFEFFbob"])
        {
            string[] words = [.. line.Split(' ').Select(word => word == "NAME" ? name : word)];
            (await live.WithoutBroker().RunAsync(words)).Fails(ExitCode.UsageError, "carriage return");
        }
    }

    [Fact]
    public async Task A_password_is_changed_for_both_mechanisms_and_deleted_with_its_user()
    {
        var scene = new CliScenario(live);
        var alice = await OperatorScenario.AliceAsync(scene);
        scene.Shell.Write("new.txt", "größer\r\n", Encoding.Unicode);

        (await scene.RunAsync("user add alice", "other\n")).Fails(ExitCode.Conflict, "user passwd");
        var changed = await scene.DoAsync("user passwd alice --password-file new.txt -v");

        Assert.DoesNotContain("größer", changed.Out + changed.Error, StringComparison.Ordinal);
        (await alice.RunAsync("debug api-versions --broker 1")).Fails(ExitCode.NotAuthorized);
        alice.Variables["RAFTLOG_SASL_PASSWORD"] = "größer";
        await alice.DoAsync("debug api-versions --broker 1 --sasl-mechanism SCRAM-SHA-256");
        Assert.Contains(scene.Own("alice SCRAM-SHA-256,SCRAM-SHA-512"), (await scene.DoAsync("user list")).Rows);
        await scene.DoAsync("user remove alice --yes");
        (await scene.RunAsync("user passwd alice", "other\n")).Fails(ExitCode.NotFound, "security.administrator");
    }

    [Theory]
    [InlineData("", false, "The password is empty.")]
    [InlineData("s\0e\0\n", false, "control characters")]
    [InlineData("one\ntwo\n", true, "do not match")]
    public async Task Invalid_password_input_creates_no_user(string input, bool isTerminal, string why)
    {
        var scene = new CliScenario(live);
        scene.Shell.IsTerminal = isTerminal;

        (await scene.RunAsync("user add alice", input)).Fails(ExitCode.UsageError, why);

        Assert.DoesNotContain(scene.Own("alice"), (await scene.DoAsync("user list")).Out, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Quotas_are_set_with_units_and_removed_one_by_one()
    {
        var scene = new CliScenario(live);
        await scene.DoAsync("quota set --user alice producer_byte_rate=1MiB request_percentage=12.5");
        await scene.DoAsync("quota set --user alice --default-client-id consumer_byte_rate=2048");

        await scene.DoAsync("quota unset --user alice request_percentage");

        string[] expected =
        [
            "USER CLIENT-ID IP QUOTA VALUE",
            "alice - - producer_byte_rate 1 MiB/s",
            "alice <default> - consumer_byte_rate 2 KiB/s",
        ];
        Assert.Equal(expected.Select(scene.Own), (await scene.DoAsync("quota list --user alice")).Rows);
        Assert.Equal(
            1 << 20,
            (await scene.DoAsync("quota list --user alice -o json")).Items[0].GetProperty("value").GetInt32()
        );
        (await scene.RunAsync("quota unset --user alice request_percentage")).Fails(ExitCode.NotFound);
    }
}
