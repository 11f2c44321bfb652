using System.Net;
using RaftLog.Coordination.Metadata;

namespace RaftLog.Server.KafkaApi.Handlers.Admin;

/// <summary>
/// Converts quota entities to and from their wire form: a list of types, each with a name or the default.
/// </summary>
internal static class QuotaEntities
{
    internal const string User = "user";
    internal const string ClientId = "client-id";
    internal const string Ip = "ip";

    /// <summary>Reads an entity.</summary>
    /// <param name="parts">Types and names.</param>
    /// <param name="problem">The validation error, in Kafka's wording.</param>
    /// <returns>The entity, or null if it is invalid.</returns>
    internal static QuotaEntity? Read(IReadOnlyCollection<(string Type, string? Name)> parts, out string? problem)
    {
        problem =
            parts.Count == 0
                ? "Invalid empty client quota entity"
                : parts.Select(Check).FirstOrDefault(static text => text is not null) ?? CheckTogether(parts);
        return problem is null ? new QuotaEntity(Find(User), Find(ClientId), Find(Ip)) : null;

        QuotaName? Find(string type)
        {
            foreach (var part in parts)
            {
                if (part.Type == type)
                    return new QuotaName(part.Name);
            }

            return null;
        }
    }

    /// <summary>An entity as a list of types and names.</summary>
    internal static IEnumerable<(string Type, string? Name)> PartsOf(QuotaEntity entity)
    {
        if (entity.User is { } user)
            yield return (User, user.Value);
        if (entity.ClientId is { } client)
            yield return (ClientId, client.Value);
        if (entity.Address is { } address)
            yield return (Ip, address.Value);
    }

    private static string? Check((string Type, string? Name) part)
    {
        if (part.Type is not (User or ClientId or Ip))
            return $"Unhandled client quota entity type: {part.Type}";
        return part.Name is { Length: 0 } ? $"Empty {part.Type} not supported" : null;
    }

    private static string? CheckTogether(IReadOnlyCollection<(string Type, string? Name)> parts)
    {
        if (parts.GroupBy(static part => part.Type).FirstOrDefault(static same => same.Count() > 1) is { } repeated)
            return $"Invalid client quota entity, duplicate entity entry {repeated.Key}";
        foreach (var (type, name) in parts)
        {
            if (type != Ip)
                continue;
            if (parts.Count > 1)
                return "Invalid quota entity combination, IP entity shouldnot be combined with User or ClientId";
            if (name is not null && !IPAddress.TryParse(name, out _))
                return $"{name} is not a valid IP or resolvable host.";
        }

        return null;
    }
}
