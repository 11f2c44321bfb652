using RaftLog.Simulator;

// Simulates whole clusters, each on one thread and from one seed. See docs/internals/testing/simulator.md.
try
{
    return args switch
    {
        ["ci", .. var rest] => ContinuousIntegration.Run(Arguments.Parse(rest)),
        ["replay", .. var rest] => ReplayRun.Run(Arguments.Parse(rest)),
        ["shares", .. var rest] => FeatureRun.Shares(Arguments.Parse(rest)),
        ["disks", .. var rest] => FeatureRun.FullDisks(Arguments.Parse(rest)),
        ["scope", .. var rest] => ScopeRun.Run(Arguments.Parse(rest)),
        ["elections", .. var rest] => ScopeRun.RunElections(Arguments.Parse(rest)),
        ["bugbank", .. var rest] => BugBankRun.Run(rest),
        _ => SeedRun.Run(Arguments.Parse(args)),
    };
}
catch (UsageException e)
{
    Console.Error.WriteLine(e.Message);
    return 2;
}
