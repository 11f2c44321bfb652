using Microsoft.EntityFrameworkCore.Metadata.Builders;
using RaftLog.Client.EntityFrameworkCore.Inbox;
using RaftLog.Client.EntityFrameworkCore.Outbox;

namespace RaftLog.Client.EntityFrameworkCore;

/// <summary>Adds the tables of the outbox and the inbox to a model. Ordinary migrations then create them.</summary>
public static class RaftLogModelBuilderExtensions
{
    /// <summary>Adds the tables <c>RaftLogOutbox</c> and <c>RaftLogOutboxLease</c>.</summary>
    /// <param name="model">The model of the context.</param>
    /// <param name="schema">The database schema; null for the model's default.</param>
    public static ModelBuilder AddOutboxTables(this ModelBuilder model, string? schema = null)
    {
        ArgumentNullException.ThrowIfNull(model);
        OutboxTable.Define(model.AddTable(OutboxTable.Name, schema));
        RelayLease.Define(model.AddTable(RelayLease.Name, schema));
        return model;
    }

    /// <summary>Adds the table <c>RaftLogInbox</c>.</summary>
    /// <inheritdoc cref="AddOutboxTables"/>
    public static ModelBuilder AddInboxTable(this ModelBuilder model, string? schema = null)
    {
        ArgumentNullException.ThrowIfNull(model);
        InboxTable.Define(model.AddTable(InboxTable.Name, schema));
        return model;
    }

    /// <summary>
    /// A property bag needs no public class, which proxies and compiled models would otherwise demand.
    /// </summary>
    private static EntityTypeBuilder<Row> AddTable(this ModelBuilder model, string name, string? schema)
    {
        var table = model
            .SharedTypeEntity<Row>(name)
            .UsePropertyAccessMode(PropertyAccessMode.PreferField)
            .HasChangeTrackingStrategy(ChangeTrackingStrategy.Snapshot);
        if (schema is not null)
            table.Metadata.SetSchema(schema);
        return table;
    }
}
