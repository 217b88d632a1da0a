// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors

// Package dependencies imports the packages that the upstream test sigs.k8s.io/network-policy-api/conformance needs, so
// that "go mod tidy" pins their modules.
package dependencies

import (
	_ "k8s.io/client-go/plugin/pkg/client/auth"
	_ "sigs.k8s.io/controller-runtime/pkg/client/config"
	_ "sigs.k8s.io/network-policy-api/conformance/tests"
)
