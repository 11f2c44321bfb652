using System.Globalization;
using RaftLog.Admin.Planning;

namespace RaftLog.Cli.Quotas;

/// <summary>
/// The options that select an entity in the <c>quota</c> commands, and the parsing and formatting of quotas.
/// </summary>
internal sealed class QuotaCommandOptions
{
    private const string ConnectionCreationRate = "connection_creation_rate";

    private static readonly string[] Names =
    [
        "producer_byte_rate",
        "consumer_byte_rate",
        "request_percentage",
        "controller_mutation_rate",
        ConnectionCreationRate,
    ];

    private readonly EntityOption _user = EntityOption.Of("user", "NAME", "user");
    private readonly EntityOption _clientId = EntityOption.Of("client-id", "ID", "client id");
    private readonly EntityOption _address = EntityOption.Of("ip", "IP", "IP address");

    internal static string KnownNames => string.Join(", ", Names);

    internal IEnumerable<Option> All =>
        [_user.Name, _user.Default, _clientId.Name, _clientId.Default, _address.Name, _address.Default];

    internal static string ParseName(string text) =>
        Names.Contains(text) ? text : throw new FormatException($"one of {KnownNames}");

    internal static KeyValuePair<string, double> ParseQuota(string text)
    {
        var (name, value) = Values.ParsePair(text);
        if (!Names.Contains(name))
            throw new FormatException($"NAME=VALUE, where NAME is one of {KnownNames}");

        // Brokers return a very large quota, which stands for no limit, with an exponent.
        if (IsInBytes(name) && !value.Contains("e+", StringComparison.OrdinalIgnoreCase))
            return Units.TryParseSize(value, out var bytes) && bytes > 0
                ? new(name, bytes)
                : throw new FormatException($"bytes per second above 0, such as {name}=10MiB");
        return
            double.TryParse(
                value,
                NumberStyles.AllowDecimalPoint | NumberStyles.AllowExponent,
                CultureInfo.InvariantCulture,
                out var number
            )
            && number > 0
            && double.IsFinite(number)
            ? new(name, number)
            : throw new FormatException($"a number above 0, such as {name}=50");
    }

    /// <summary>Returns the reason that a quota for the entity would limit no client, or null.</summary>
    internal static string? ProblemWith(QuotaEntity entity) =>
        AccessRules.ProblemWithQuotaEntity("user", entity.User?.Value)
        ?? AccessRules.ProblemWithQuotaEntity("client-id", entity.ClientId?.Value)
        ?? AccessRules.ProblemWithQuotaEntity("ip", entity.Address?.Value);

    internal static IEnumerable<Row> RowsOf(QuotaEntity entity, IEnumerable<KeyValuePair<string, double>> quotas) =>
        quotas
            .OrderBy(static quota => quota.Key, StringComparer.Ordinal)
            .Select(quota => new Row
            {
                { "user", entity.User?.ToString() },
                { "clientId", entity.ClientId?.ToString() },
                { "ip", entity.Address?.ToString() },
                { "quota", quota.Key },
                {
                    "value",
                    IsInBytes(quota.Key)
                        ? ((Cell)quota.Value).WithText($"{DisplayFormat.Bytes((long)quota.Value)}/s")
                        : quota.Value
                },
            });

    /// <summary>Returns the entity selected by the options, which may be empty.</summary>
    /// <exception cref="CliException">The combination of options is invalid.</exception>
    internal QuotaEntity FilterOf(Invocation run)
    {
        var entity = new QuotaEntity
        {
            User = _user.Read(run),
            ClientId = _clientId.Read(run),
            Address = _address.Read(run),
        };
        return entity.Address is null || (entity.User ?? entity.ClientId) is null
            ? entity
            : throw run.UsageError("An IP address cannot be combined with a user or client id.");
    }

    /// <summary>Returns the entity whose quotas will be changed.</summary>
    /// <exception cref="CliException">
    /// The options select no entity, or one that does not support these quotas.
    /// </exception>
    internal QuotaEntity EntityOf(Invocation run, IEnumerable<string> quotas)
    {
        var entity = FilterOf(run);
        if (entity == new QuotaEntity())
            throw run.UsageError($"Specify one of {string.Join(", ", All.Select(static option => option.Name))}.");
        return
            quotas.FirstOrDefault(name => (name == ConnectionCreationRate) == (entity.Address is null))
                is { } unsupported
            ? throw run.UsageError(
                $"{unsupported} applies only to {(unsupported == ConnectionCreationRate ? "IP addresses" : "users and client ids")}."
            )
            : entity;
    }

    private static bool IsInBytes(string name) => name.EndsWith("_byte_rate", StringComparison.Ordinal);

    private sealed record EntityOption(Option<string?> Name, Option<bool> Default)
    {
        internal static EntityOption Of(string word, string valueName, string what) =>
            new(
                Values.Text($"--{word}", valueName, $"The {what} that the quota applies to."),
                new Option<bool>($"--default-{word}")
                {
                    Description = $"The default quota, which applies to each {what} without a specific quota.",
                }
            );

        internal QuotaName? Read(Invocation run) =>
            (run.Get(Name), run.Get(Default)) switch
            {
                (null, var isDefault) => isDefault ? QuotaName.Default : null,
                (var name, false) => new QuotaName(name),
                _ => throw run.UsageError($"{Name.Name} cannot be combined with {Default.Name}."),
            };
    }
}
