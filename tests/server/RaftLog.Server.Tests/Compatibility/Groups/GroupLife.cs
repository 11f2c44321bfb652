namespace RaftLog.Server.Tests.Compatibility.Groups;

/// <summary>Group scenarios shared by all protocols and assignors.</summary>
internal static class GroupLife
{
    /// <summary>Divisible by every member count in the tests.</summary>
    internal const int Partitions = 6;

    /// <summary>The values read by any of the members.</summary>
    internal static IEnumerable<string> ReadBy(IEnumerable<GroupClient> members) =>
        members.SelectMany(static member => member.Read).Select(static row => row.Value);

    /// <summary>Waits until each partition has one member and all have equally many.</summary>
    internal static Task UntilShared(IReadOnlyCollection<GroupClient> members) =>
        GroupClient.UntilAsync(
            "each partition has one member and all have equally many",
            () =>
                members.All(member => member.Assigned.Count == Partitions / members.Count)
                && members.SelectMany(static member => member.Assigned).Distinct().Count() == Partitions,
            instead: () => string.Join('\n', members.Select(static member => member.Report))
        );

    /// <summary>
    /// One member starts, two join and one leaves while records are produced. Every record must be read.
    /// </summary>
    internal static async Task MembersComeAndGoAsync(string bootstrap, string topic, Func<GroupClient> start)
    {
        await Client.CreateTopicAsync(bootstrap, topic, Partitions);
        await GroupClient.ProduceAsync(bootstrap, topic, Partitions, 0, 300);
        using var first = start();
        await GroupClient.UntilAsync("the first has everything", () => first.Assigned.Count == Partitions);

        using var second = start();
        using var third = start();
        GroupClient[] members = [first, second, third];
        await UntilShared(members);
        await GroupClient.ProduceAsync(bootstrap, topic, Partitions, 300, 300);
        third.Dispose();
        await UntilShared([first, second]);
        await GroupClient.ProduceAsync(bootstrap, topic, Partitions, 600, 300);

        await GroupClient.UntilAsync("every record is read", () => ReadBy(members).Distinct().Count() == 900);
        Assert.All(members, static member => Assert.Null(member.Failure));
    }
}
