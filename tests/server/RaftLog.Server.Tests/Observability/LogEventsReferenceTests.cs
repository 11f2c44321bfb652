using System.Collections;
using System.Reflection;
using Microsoft.Extensions.Logging;
using static RaftLog.Server.Tests.Configuration.ConfigurationReferenceTests;

namespace RaftLog.Server.Tests.Observability;

/// <summary>
/// Generates the table of docs/reference/log-events.md from the broker's log methods. RAFTLOG_REWRITE=1 updates the
/// page.
/// </summary>
public class LogEventsReferenceTests
{
    private const string TableHead = "| Id | Event | Level | Message |\n|---|---|---|---|\n";

    private static readonly List<(string Name, LoggerMessageAttribute Message, MethodInfo Method)> Events =
    [
        .. from assembly in BrokerAssemblies(typeof(BrokerServer).Assembly, [])
        from type in assembly.GetTypes()
        from method in type.GetMethods(
            BindingFlags.DeclaredOnly
                | BindingFlags.Static
                | BindingFlags.Instance
                | BindingFlags.Public
                | BindingFlags.NonPublic
        )
        let message = method.GetCustomAttribute<LoggerMessageAttribute>()
        where message is not null
        orderby message.EventId, method.Name
        select (message.EventName ?? method.Name, message, method),
    ];

    [Fact]
    public void Reference_matches_the_log_methods()
    {
        var path = Path.Combine(Repository.Root, "docs", "reference", "log-events.md");
        var rows = Events.Select(static each =>
            $"| {each.Message.EventId} | `{each.Name}` | {NameOf(each.Message.Level)} | `{each.Message.Message.Replace("|", "\\|", StringComparison.Ordinal).Replace('`', '\'')}` |\n"
        );
        var expected = File.ReadAllText(path).Split(TableHead)[0] + TableHead + string.Concat(rows);

        Rewrite(path, expected);

        Assert.Equal(expected, File.ReadAllText(path));
    }

    [Fact]
    public void Every_event_has_an_id_of_its_own() =>
        Assert.Empty(
            from each in Events
            group each.Name by each.Message.EventId into same
            where same.Key <= 0 || same.Count() > 1
            select $"{same.Key}: {string.Join(", ", same)}"
        );

    [Fact]
    public void No_event_has_a_collection_which_a_json_field_would_show_as_a_type_name() =>
        Assert.Empty(
            from each in Events
            from parameter in each.Method.GetParameters()
            where parameter.ParameterType != typeof(string)
            where parameter.ParameterType.IsAssignableTo(typeof(IEnumerable))
            select $"{each.Name}: {parameter.Name}"
        );

    private static string NameOf(LogLevel level) =>
        level switch
        {
            LogLevel.Information => "info",
            LogLevel.Warning => "warn",
            LogLevel.None => "varies",
            _ => level.ToString().ToLowerInvariant(),
        };

    private static HashSet<Assembly> BrokerAssemblies(Assembly assembly, HashSet<Assembly> found)
    {
        if (!found.Add(assembly))
            return found;
        foreach (var name in assembly.GetReferencedAssemblies())
        {
            if (name.Name?.StartsWith("RaftLog.", StringComparison.Ordinal) == true)
                BrokerAssemblies(Assembly.Load(name), found);
        }

        return found;
    }
}
