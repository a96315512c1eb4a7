//! Safe points, which bound the versions that stores may discard and protect the states that services still
//! need.
//!
//! There is one set of them for the cluster, and one for each keyspace that has safe points of its own.

use super::calls::Pd;
use crate::proto::pdpb::pd_client::PdClient;
use crate::proto::pdpb::{
    GetGcSafePointRequest, GetGcSafePointResponse, GetGcSafePointV2Request, GetGcSafePointV2Response,
    UpdateGcSafePointRequest, UpdateGcSafePointResponse, UpdateGcSafePointV2Request,
    UpdateGcSafePointV2Response, UpdateServiceGcSafePointRequest, UpdateServiceGcSafePointResponse,
    UpdateServiceSafePointV2Request, UpdateServiceSafePointV2Response,
};
use crate::retry::RetryBudget;
use crate::{Error, Timestamp};

/// The service that collects garbage. It is TiDB's where there is one.
const COLLECTOR: &str = "gc_worker";
/// The service whose safe point protects the states that this client may still read.
const READERS: &str = "braid";
/// Lifetime of that safe point: longer than the interval between two collections.
const PROTECTED_SECONDS: i64 = 3600;

/// The scope of safe points: the cluster, or the keyspace with this id.
pub(crate) type Scope = Option<u32>;

impl Pd {
    /// Protects one state under a service name of its own. Returns whether that was in time.
    pub(crate) async fn hold(
        &self,
        scope: Scope,
        state: Timestamp,
        budget: &mut RetryBudget,
    ) -> Result<bool, Error> {
        let service = format!("{READERS}-{}", u64::from(state));
        Ok(self.update_service(scope, &service, PROTECTED_SECONDS, state, budget).await? <= state)
    }

    /// Protects the states since `from` against any collector for an hour. Returns how far collection may
    /// already have advanced.
    pub(crate) async fn protect(
        &self,
        scope: Scope,
        from: Timestamp,
        budget: &mut RetryBudget,
    ) -> Result<Timestamp, Error> {
        let reached = self.update_service(scope, READERS, PROTECTED_SECONDS, from, budget).await?;
        if reached > from {
            // PD rejects an entry older than that, but newer states can still be protected.
            self.update_service(scope, READERS, PROTECTED_SECONDS, reached, budget).await?;
        }
        Ok(reached)
    }

    /// Returns how far this client, as the collector, may advance towards `safe_point`. Other services may
    /// need older states.
    pub(crate) async fn agreed_safe_point(
        &self,
        scope: Scope,
        safe_point: Timestamp,
        budget: &mut RetryBudget,
    ) -> Result<Timestamp, Error> {
        Ok(self.update_service(scope, COLLECTOR, i64::MAX, safe_point, budget).await?.min(safe_point))
    }

    /// Sets the safe point of a service, and returns the minimum of all services.
    async fn update_service(
        &self,
        scope: Scope,
        service: &str,
        ttl: i64,
        safe_point: Timestamp,
        budget: &mut RetryBudget,
    ) -> Result<Timestamp, Error> {
        let (service_id, safe_point) = (service.as_bytes().to_vec().into(), safe_point.into());
        if let Some(keyspace_id) = scope {
            let request =
                UpdateServiceSafePointV2Request { header: None, keyspace_id, service_id, safe_point, ttl };
            let answer: UpdateServiceSafePointV2Response = self
                .until_answered("UpdateServiceSafePointV2", budget, |channel, header| {
                    let request = UpdateServiceSafePointV2Request { header: Some(header), ..request.clone() };
                    async move { PdClient::new(channel).update_service_safe_point_v2(request).await }
                })
                .await?;
            return Ok(Timestamp::from(answer.min_safe_point));
        }
        let request = UpdateServiceGcSafePointRequest { header: None, service_id, ttl, safe_point };
        let answer: UpdateServiceGcSafePointResponse = self
            .until_answered("UpdateServiceGCSafePoint", budget, |channel, header| {
                let request = UpdateServiceGcSafePointRequest { header: Some(header), ..request.clone() };
                async move { PdClient::new(channel).update_service_gc_safe_point(request).await }
            })
            .await?;
        Ok(Timestamp::from(answer.min_safe_point))
    }

    /// Returns the safe point.
    pub(crate) async fn safe_point(
        &self,
        scope: Scope,
        budget: &mut RetryBudget,
    ) -> Result<Timestamp, Error> {
        if let Some(keyspace_id) = scope {
            let answer: GetGcSafePointV2Response = self
                .until_answered("GetGCSafePointV2", budget, |channel, header| {
                    let request = GetGcSafePointV2Request { header: Some(header), keyspace_id };
                    async move { PdClient::new(channel).get_gc_safe_point_v2(request).await }
                })
                .await?;
            return Ok(Timestamp::from(answer.safe_point));
        }
        let answer: GetGcSafePointResponse = self
            .until_answered("GetGCSafePoint", budget, |channel, header| {
                let request = GetGcSafePointRequest { header: Some(header) };
                async move { PdClient::new(channel).get_gc_safe_point(request).await }
            })
            .await?;
        Ok(Timestamp::from(answer.safe_point))
    }

    /// Lets stores discard versions that no state since `safe_point` needs. Returns the resulting safe point,
    /// which may be later.
    pub(crate) async fn move_safe_point(
        &self,
        scope: Scope,
        safe_point: Timestamp,
        budget: &mut RetryBudget,
    ) -> Result<Timestamp, Error> {
        let safe_point = safe_point.into();
        if let Some(keyspace_id) = scope {
            let answer: UpdateGcSafePointV2Response = self
                .until_answered("UpdateGCSafePointV2", budget, |channel, header| {
                    let request =
                        UpdateGcSafePointV2Request { header: Some(header), keyspace_id, safe_point };
                    async move { PdClient::new(channel).update_gc_safe_point_v2(request).await }
                })
                .await?;
            return Ok(Timestamp::from(answer.new_safe_point));
        }
        let answer: UpdateGcSafePointResponse = self
            .until_answered("UpdateGCSafePoint", budget, |channel, header| {
                let request = UpdateGcSafePointRequest { header: Some(header), safe_point };
                async move { PdClient::new(channel).update_gc_safe_point(request).await }
            })
            .await?;
        Ok(Timestamp::from(answer.new_safe_point))
    }
}
