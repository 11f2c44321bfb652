namespace RaftLog.Cli.Tests.Operating;

/// <summary>Fixtures for the operator verbs' examples and tests, in addition to a <see cref="CliScenario"/>.</summary>
internal static class OperatorScenario
{
    internal static IReadOnlyDictionary<string, VerbTraits> Traits { get; } =
        new Dictionary<string, VerbTraits>
        {
            ["cluster health"] = new() { More = ["--wait"] }, // other tests create topics
            ["cluster node drain"] = new() { OwnBrokers = 4, Prepare = After("cluster health --wait") },
            ["cluster node remove"] = new() { OwnBrokers = 4, Prepare = RetireFourthAsync },
            ["cluster restart-check"] = new() { OwnBrokers = 3 },
            ["cluster maintenance enable"] = new() { OwnBrokers = 3 },
            ["cluster balancer enable"] = new() { OwnBrokers = 1 },
            ["cluster balancer exclude"] = new() { OwnBrokers = 3 },
            ["top"] = new() { HidesWhatIsForbidden = true, More = ["--interval", "10ms"] },
            ["cluster features list"] = new() { HidesWhatIsForbidden = true },
            ["explain partition"] = new() { More = ["--for", "100ms"] },
            ["explain group"] = new() { More = ["--for", "100ms"] },
            ["explain slow"] = new() { More = ["--for", "100ms"] },
            ["txn list"] = new() { HidesWhatIsForbidden = true },
            ["txn describe"] = new() { Prepare = OpenTransactionAsync },
            ["txn abort"] = new() { Prepare = OpenTransactionAsync },
            ["user passwd"] = new() { Prepare = After("user add alice", "secret\n") },
            ["user remove"] = new() { Prepare = After("user add alice", "secret\n") },
            ["acl check"] = new()
            {
                Prepare = After("acl add --user alice --producer --operation read --topic orders"),
            },
            ["acl remove"] = new() { Prepare = After("acl add --user alice --producer --topic orders") },
            ["quota unset"] = new() { Prepare = After("quota set --user alice producer_byte_rate=1MiB") },
            ["bench produce"] = new() { More = ["--records", "50"] },
            ["bench roundtrip"] = new() { More = ["--records", "50"] },
            ["debug ping"] = new() { HidesWhatIsForbidden = true },
            ["debug api-versions"] = new() { HidesWhatIsForbidden = true },
        };

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    /// <summary>Leaves a transaction of the id <c>payments</c> open in the first partition of <c>orders</c>.</summary>
    internal static async Task<IAsyncDisposable?> OpenTransactionAsync(CliScenario scene) =>
        await OpenTransaction.BeginAsync(scene.Live, scene.Orders, scene.Payments);

    internal static async Task<IAsyncDisposable?> RetireFourthAsync(CliScenario scene)
    {
        await ChangeAsync(scene, "cluster node drain 4 --yes");
        await StopAsync(scene, 4);
        return null;
    }

    /// <summary>
    /// Runs a command that refuses to plan while a partition or a voter is in an election, which a busy machine may
    /// cause at any time.
    /// </summary>
    internal static async Task<Outcome> ChangeAsync(CliScenario scene, string line)
    {
        var outcome = (
            await scene.Shell.UntilAsync(scene.Own(line), static outcome => outcome.ExitCode != ExitCode.Conflict)
        ).Expect(ExitCode.Success);
        await scene.SettleAsync();
        return outcome;
    }

    /// <summary>Stops a broker, and waits until all others know.</summary>
    internal static async Task StopAsync(CliScenario scene, int broker)
    {
        await scene.Live.Cluster[broker].StopAsync();
        await Waiting.UntilAsync(async () =>
            (await scene.Live.Client.Admin.DescribeClusterAsync(Ct)).Brokers.Single(b => b.Id == broker).IsFenced
        );
        await scene.SettleAsync();
    }

    /// <summary>Creates the user <c>alice</c> without ACLs, and returns her shell.</summary>
    internal static async Task<Shell> AliceAsync(CliScenario scene, string password = "open sesame")
    {
        await scene.DoAsync("user add alice", password + "\n");
        return scene.Live.ShellOf(scene.Own("alice"), password);
    }

    /// <summary>Prepares an example by a command.</summary>
    private static Func<CliScenario, Task<IAsyncDisposable?>> After(string line, string input = "") =>
        async scene =>
        {
            await scene.DoAsync(line, input);
            return null;
        };
}
